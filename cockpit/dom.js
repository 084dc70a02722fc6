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
 * Changes only what differs, so that a refresh keeps the selection and the focus, and is not announced again.
 * @param {Element} parent
 * @param {Node[]} children
 * @returns {void}
 */
export function show(parent, ...children) {
    children.forEach((child, i) => {
        const rest = [...parent.childNodes].slice(i), old = rest[0];
        const twin = rest.findIndex(node => node.isEqualNode(child));

        if (twin >= 0)
            rest.slice(0, twin).forEach(node => node.remove());
        else if (old instanceof Element && child instanceof Element && old.tagName === child.tagName && !children.slice(i).some(node => node.isEqualNode(old))) {
            old.getAttributeNames().filter(name => !child.hasAttribute(name)).forEach(name => old.removeAttribute(name));
            [...child.attributes].forEach(({ name, value }) => old.setAttribute(name, value));
            show(old, ...child.childNodes);
        } else
            parent.insertBefore(child, old || null);
    });
    [...parent.childNodes].slice(children.length).forEach(node => node.remove());
}
