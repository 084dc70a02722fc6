// SPDX-License-Identifier: LGPL-2.1-or-later
// Draws the screens of fence-virtctl, which has chosen all their words, rows and colours.

import { element } from "./dom.js";

/** @type {(title: string, text: string) => HTMLElement} */
export const empty = (title, text) => element("div", { class: "empty" }, title ? element("h2", {}, title) : null, element("p", {}, text));

/** @type {(title: string, ...body: Node[]) => HTMLElement} */
const card = (title, ...body) => element("section", { class: "card", "aria-label": title },
    element("div", { class: "card-header" }, element("h2", {}, title)), ...body);

/** @type {(cells: string[][], failed?: boolean[]) => HTMLElement} */
const table = ([headings, ...rows], failed = []) => element("table", {},
    element("thead", {}, element("tr", {}, ...headings.map(text => element("th", { scope: "col" }, text)))),
    element("tbody", {}, ...rows.map((cells, row) =>
        element("tr", { class: failed[row] ? "fail" : "" }, ...cells.map((cell, i) => element("td", { "data-label": headings[i] }, cell))))));

/** @type {(command: string) => HTMLElement} */
const commandView = command => element("div", { class: "command" },
    element("code", {}, command), element("span", {}, "as root"), element("button", { type: "button", class: "copy" }, "Copy"));

/** @type {(step: Step, style?: string) => HTMLElement} */
const stepView = ({ label, text, command }, style = "") => element("div", { class: style },
    element("p", {}, label ? element("strong", {}, label) : null, text), command ? commandView(command) : null);

/** @type {(term: string, ...details: (Node | string)[]) => HTMLElement[]} */
const definition = (term, ...details) => details.length > 0 ? [element("dt", {}, term), element("dd", { class: term }, ...details)] : [];

/** @type {(problem: Problem) => HTMLElement} */
const problemView = ({ severity, title, cause, cure, effects }) => element("div", { class: "problem" },
    element("h3", {}, element("span", { class: `label ${severity}` }, severity), title),
    element("dl", {}, ...cause ? definition("cause", cause) : [], ...definition("cure", ...cure.map(step => stepView(step))),
        ...effects.flatMap(effect => definition("effect", effect))));

/**
 * @param {Outcome<Status>} status
 * @returns {HTMLElement}
 */
export function verdictView({ value, error }) {
    if (error)
        return empty(error.id === "permission-denied" ? "Administrative access is required" : "The fencing status is unknown", error.message);
    const [verdict, ...lines] = value.screen.lines;

    return element("div", { class: `alert ${value.screen.severity}` }, element("h2", {}, verdict.text), ...lines.map(line => stepView(line, line.kind)));
}

/** @type {(status: Status) => HTMLElement[]} */
export const statusViews = ({ screen: { members, hosts, problems } }) => [
    ...members.length > 0 ? [card("Guests", table(members))] : [],
    ...hosts.length > 0 ? [card("Hosts", table(hosts))] : [],
    ...problems.length > 0 ? [card("Problems", ...problems.map(problemView))] : [],
];

/** @type {(checks: Outcome<Checks>) => HTMLElement[]} */
export const testViews = ({ value, error }) => error
    ? [empty("The test could not run", error.message)]
    : [element("div", { class: `alert ${value.ok ? "" : "fail"}` }, `Tested at ${value.screen.time}: ${value.screen.total}`),
        ...value.screen.problems.map(problemView)];

/**
 * @param {Listing} listing
 * @returns {HTMLElement[]}
 */
export function historyViews({ outcome }) {
    if (outcome.error)
        return [empty("The history cannot be read", outcome.error.message)];
    const { rows, failed, notes } = outcome.value.screen;

    return [...rows.length > 0 ? [table(rows, failed)] : [], ...notes.map(note => stepView(note, "note"))];
}
