// SPDX-License-Identifier: LGPL-2.1-or-later
// Holds the page's state, and refreshes it while the page is visible.

import { readHistory, readStatus, testGroup } from "./ctl.js";
import { byId, element, show } from "./dom.js";
import { followTheme } from "./theme.js";
import { groupViews, historyViews, hostsView, verdictView } from "./views.js";

const REFRESH_MSEC = 5000;

const filter = /** @type {HTMLInputElement} */ (byId("filter"));
/** @type {Map<string, TestState>} */
const tests = new Map();
/** @type {[Outcome<Status>, Outcome<FenceHistory>] | null} */
let loaded = null;
let loading = false;
let wasReady = false;

/** @returns {void} */
function render() {
    const [status, history] = loaded || [null, null];
    const value = status && status.value;

    show("verdict", [status ? verdictView(status) : element("div", { class: "empty" }, element("p", {}, "Loading…"))]);
    show("hosts", value && value.hosts.length > 0 ? [hostsView(value.hosts)] : []);
    show("groups", value ? groupViews(value.groups, tests, runTest) : []);
    show("records", history ? historyViews(history, filter.value) : []);
    byId("history").hidden = !value && !(history && history.value);
}

/**
 * @param {string} group
 * @returns {Promise<void>}
 */
async function runTest(group) {
    if (tests.get(group) === "running")
        return;
    tests.set(group, "running");
    render();
    tests.set(group, await testGroup(group));
    render();
}

/**
 * @param {boolean} ready
 * @returns {void}
 */
function forgetOutdatedTests(ready) {
    for (const [group, test] of tests)
        if (ready !== wasReady && test !== "running")
            tests.delete(group);
    wasReady = ready;
}

/** @returns {Promise<void>} */
async function refresh() {
    if (cockpit.hidden) { // an old verdict must not be shown as the current one
        loaded = null;
    } else if (!loading) {
        loading = true;
        loaded = await Promise.all([readStatus(), readHistory()]).finally(() => { loading = false; });
        forgetOutdatedTests(Boolean(loaded[0].value && loaded[0].value.ready));
    }
    render();
}

followTheme();
filter.addEventListener("input", render);
cockpit.addEventListener("visibilitychange", refresh);
setInterval(refresh, REFRESH_MSEC);
refresh();
