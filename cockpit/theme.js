// SPDX-License-Identifier: LGPL-2.1-or-later
// Follows the style that is chosen in Cockpit's session menu, which the shell keeps in local storage.

/** @returns {void} */
export function followTheme() {
    const prefersDark = window.matchMedia("(prefers-color-scheme: dark)");
    /** @returns {void} */
    const apply = () => {
        const style = localStorage.getItem("shell:style") || "auto";

        document.documentElement.classList.toggle("dark", style === "dark" || (style === "auto" && prefersDark.matches));
    };

    window.addEventListener("storage", apply);
    prefersDark.addEventListener("change", apply);
    apply();
}
