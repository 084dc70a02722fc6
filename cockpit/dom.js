// SPDX-License-Identifier: LGPL-2.1-or-later
// Builds elements. Strings always become text nodes, never markup.

/**
 * @param {string} tag
 * @param {Record<string, string>} attributes
 * @param {(Node | string | null)[]} children
 * @returns {HTMLElement}
 */
export function element(tag, attributes, ...children) {
    const node = document.createElement(tag);

    for (const [name, value] of Object.entries(attributes))
        node.setAttribute(name, value);
    for (const child of children)
        if (child !== null)
            node.append(child);
    return node;
}

/**
 * @param {string} label
 * @param {string[]} headings
 * @param {(Node | string)[][]} rows
 * @param {string[]} classes one for each row
 * @returns {HTMLElement}
 */
export function table(label, headings, rows, classes = []) {
    return element("table", { "aria-label": label },
        element("thead", {}, element("tr", {}, ...headings.map(text => element("th", { scope: "col" }, text)))),
        element("tbody", {}, ...rows.map((cells, row) =>
            element("tr", { class: classes[row] || "" }, ...cells.map((cell, i) => element("td", { "data-label": headings[i] }, cell))))));
}

/**
 * @param {string} id
 * @returns {HTMLElement}
 */
export function byId(id) {
    const node = document.getElementById(id);

    if (!node)
        throw new Error(`The page has no element ${id}`);
    return node;
}

/**
 * Replaces the children of an element only if they differ, so that a refresh keeps the selection and is not announced again.
 * The focus moves to the new element with the same ID.
 * @param {string} id
 * @param {Node[]} children
 * @returns {void}
 */
export function show(id, children) {
    const parent = byId(id);
    const old = parent.childNodes;

    if (old.length === children.length && children.every((child, i) => child.isEqualNode(old[i])))
        return;
    const focused = parent.contains(document.activeElement) ? document.activeElement : null;
    parent.replaceChildren(...children);
    const successor = focused && document.getElementById(focused.id);
    if (successor)
        successor.focus();
}
