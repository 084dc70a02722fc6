// SPDX-License-Identifier: LGPL-2.1-or-later
// Turns the documents of fence-virtctl into elements.

import { HISTORY_MAX } from "./ctl.js";
import { element, table } from "./dom.js";

const NONE = "–";

/** @type {Record<string, string | undefined>} */
const COLOURS = {
    up: "ok", on: "ok", working: "ok",
    unknown: "warn", maintenance: "warn", down: "warn", failing: "warn", untested: "warn",
    unresponsive: "fail", absent: "fail", failed: "fail", ambiguous: "fail", disabled: "fail",
};

// The journal's "lost" is the state that the table of hosts calls unresponsive.
/** @type {Record<string, string | undefined>} */
const RESULT_WORDS = { lost: "unresponsive" };

// Every other result is a failure, also one that this page does not know.
/** @type {Record<string, string | undefined>} */
const RESULT_COLOURS = {
    "off-proven": "ok", rebooted: "ok", on: "ok", off: "ok", "already-off": "ok", "already-on": "ok", "already-fenced": "ok",
    up: "ok", begun: "plain", done: "plain", ended: "plain", expired: "plain", maintenance: "plain",
    "off-start-failed": "warn", cancelled: "warn", down: "warn",
};

/** @type {Record<string, string | undefined>} */
const OUTLOOKS = {
    "read-power": "It counts as down once a power device reports off; a hang needs a person",
    "power-off": "It is powered off automatically, if a power device answers",
    pacemaker: "Pacemaker fences it",
};

/** @type {(text: string, colour?: string) => HTMLElement} */
const label = (text, colour = COLOURS[text]) => element("span", { class: `label ${colour || ""}` }, text);

/** @type {(seconds: number) => string} */
const time = seconds => new Date(seconds * 1000).toLocaleString(undefined, { dateStyle: "medium", timeStyle: "medium" });

/** @type {(title: string, ...details: (Node | string)[]) => HTMLElement} */
const empty = (title, ...details) => element("div", { class: "empty" }, element("h2", {}, title), element("p", {}, ...details));

/** @type {(severity: string, title: string, ...details: (Node | null)[]) => HTMLElement} */
const notice = (severity, title, ...details) => element("div", { class: `alert ${severity}` }, element("h2", {}, title), ...details);

/** @type {(title: string, action: Node | null, ...body: (Node | null)[]) => HTMLElement} */
const card = (title, action, ...body) => element("section", { class: "card", "aria-label": title },
    element("div", { class: "card-header" }, element("h2", {}, title), action), ...body);

/** @type {(problem: Problem) => string} */
const problemTitle = ({ summary, host }) => host && !summary.endsWith(` ${host}`) ? `${summary} (reported by ${host})` : summary;

/**
 * @param {Problem} problem
 * @param {Problem[]} effects
 * @returns {HTMLElement}
 */
function problemView(problem, effects) {
    const details = element("dl", {});
    const commands = [...problem.commands, ...problem.host_commands || []];

    if (problem.cause)
        details.append(element("dt", {}, "Cause"), element("dd", {}, problem.cause));
    if (problem.cure || commands.length > 0)
        details.append(element("dt", {}, "Cure"), element("dd", { class: "cure" }, problem.cure,
            commands.length > 0 ? element("pre", {}, commands.join("\n")) : null));
    for (const effect of effects)
        details.append(element("dt", {}, "Effect"), element("dd", { class: "effect" }, problemTitle(effect)));
    return element("div", { class: "problem" },
        element("h3", {}, label(problem.severity === "fail" ? "failure" : "warning", problem.severity), problemTitle(problem)), details);
}

/** @type {(problems: Problem[]) => HTMLElement[]} */
const problemViews = problems => ["fail", "warn"]
    .flatMap(severity => problems.filter(problem => problem.severity === severity && typeof problem.follows_from !== "number"))
    .map(root => problemView(root, problems.filter(problem => problem.follows_from === problems.indexOf(root))));

/**
 * @param {Outcome<Status>} status
 * @returns {HTMLElement}
 */
export function verdictView({ value, error }) {
    if (error)
        return empty(error.id === "permission-denied" ? "Administrative access is required" : "The fencing status is unknown", error.message);
    const isLimited = value.fully_ready === false || value.problems.some(problem => problem.id === "host-not-checked");
    const isBlocked = value.problems.some(problem => (problem.host_id || problem.id) === "fence-waiting");
    const [severity, title] = isBlocked ? ["fail", "A cluster is waiting for a fence"] : !value.ready ? ["fail", "Fencing would fail"] : isLimited ? ["warn", "Fencing or a restart may fail"] : ["ok", "Every member can be fenced"];

    return notice(severity, title, element("p", {}, value.summary), ...problemViews(value.problems));
}

/**
 * @param {Host} host
 * @returns {Node | string}
 */
function outlookView({ state, if_lost: outcome, if_lost_reason: reason }) {
    if (!outcome || state === "down" || state === "maintenance")
        return NONE;
    if (outcome === "needs-person")
        return element("span", {}, label("needs a person", "warn"), reason || "");
    return (OUTLOOKS[outcome] || outcome) + (reason ? `: ${reason}` : "");
}

/** @type {(device: PowerDevice) => string} */
const deviceState = device => device.state === "working" && device.may_power_off && device.tested === false ? "untested" : device.state;

/** @type {(devices?: PowerDevice[]) => Node | string} */
const devicesView = (devices = []) => devices.length === 0
    ? NONE
    : element("div", {}, ...devices.map(device => element("div", {}, label(deviceState(device)), device.agent)));

/**
 * @param {Host[]} hosts
 * @returns {HTMLElement}
 */
export function hostsView(hosts) {
    return card("Hosts", null, table("Hosts", ["Name", "State", "Power devices", "If it is lost"],
        hosts.map(host => [host.local ? `${host.name} (this host)` : host.name, label(host.state),
            devicesView(host.power_devices), outlookView(host)])));
}

/**
 * @param {TestState} test
 * @returns {HTMLElement}
 */
function testView(test) {
    if (test === "running")
        return notice("", "Testing…");
    if (test.error)
        return notice("fail", "The test could not run", element("p", {}, test.error.message));
    return notice(test.value.ok ? "ok" : "fail", test.value.ok ? "The last test passed" : "The last test failed",
        element("ul", {}, ...test.value.checks.filter(check => check.severity === "ok").map(check => element("li", {}, check.summary))),
        ...problemViews(test.value.checks));
}

/**
 * @param {Group[]} groups
 * @param {Map<string, TestState>} tests
 * @param {(group: string) => void} onTest
 * @returns {HTMLElement[]}
 */
export function groupViews(groups, tests, onTest) {
    if (groups.length === 0)
        return [card("Groups", null, empty("No groups", "To let guests fence each other, run ",
            element("code", {}, "fence-virtctl add GROUP DOMAIN=NODE..."), " on every host."))];

    return groups.map(({ name, members }) => {
        const test = tests.get(name);
        const button = element("button", {
            id: `test-${encodeURIComponent(name)}`,
            type: "button",
            title: "Checks whether fencing would work. No guest is affected.",
            "aria-label": `Test group ${name} without fencing`,
            "aria-disabled": String(test === "running"),
        }, "Test without fencing");

        button.addEventListener("click", () => onTest(name));
        return card(`Group ${name}`, button,
            element("div", { class: "test", role: "status" }, test ? testView(test) : null),
            table(`Members of ${name}`, ["Domain", "Node", "Host", "State", "Can be fenced", "Last fenced"], members.map(member => [
                member.name, member.node || NONE, member.host || NONE, label(member.state),
                member.fenceable ? "Yes" : member.elsewhere ? "By its own host" : element("span", {}, label("no", "fail"), member.reason),
                member.last_fenced ? time(member.last_fenced) : "Never",
            ])));
    });
}

/**
 * @param {Outcome<FenceHistory>} history
 * @param {string} filter words that a record must all contain
 * @returns {HTMLElement[]}
 */
export function historyViews({ value, error }, filter) {
    if (error)
        return [empty("The history cannot be read", error.message)];

    const aboutHosts = [...value.host_power || [], ...value.host_events || []];
    const records = [...value.records, ...aboutHosts.map(record => ({ ...record, requester: record.user || record.requester, target: record.host }))];
    if (records.length === 0)
        return [empty("No fencing yet", "Requests to power off, reboot or start a guest appear here.")];

    const words = filter.toLowerCase().split(/\s+/);
    const rows = records
        .sort((a, b) => b.time - a.time || (b.time_usec || 0) - (a.time_usec || 0))
        .map(r => [time(r.time), r.requester || NONE, r.action, r.target || NONE, RESULT_WORDS[r.result || ""] || r.result || "refused", r.reason || ""])
        .filter(cells => words.every(word => cells.some(cell => cell.toLowerCase().includes(word))));
    const colours = rows.map(cells => RESULT_COLOURS[cells[4]] || "fail");
    const views = [rows.length > 0
        ? table("History", ["Time", "Requester", "Action", "Target", "Result"],
            rows.map((cells, i) => [...cells.slice(0, 4), element("span", {}, label(cells[4], colours[i]), cells[5])]), colours)
        : empty("No matching records", "Change or clear the filter.")];

    if (value.truncated)
        views.push(element("p", { class: "note" }, `Only the newest ${HISTORY_MAX} records are searched. For older ones, run `,
            element("code", {}, "fence-virtctl history"), "."));
    return views;
}
