// SPDX-License-Identifier: LGPL-2.1-or-later
// Decides when to run fence-virtctl: only while the page is visible.

import { readHistory, readStatus, runDoctor } from "./ctl.js";
import { byId, show } from "./dom.js";
import { followTheme } from "./theme.js";
import { empty, historyViews, statusViews, testViews, verdictView } from "./views.js";

const STATUS_MSEC = 5000;
const HISTORY_MSEC = 15000; // at most this often, since it logs in to the other hosts

let isLoading = false;
let verdict = "";
let newestRecord = -1;
let listed = { names: /** @type {string[]} */ ([]), newestRecord: -1, time: -HISTORY_MSEC, isLoading: false };

/** @type {(names: string[]) => Promise<void>} */
async function loadHistory(names) {
    listed = { names, newestRecord, time: performance.now(), isLoading: true };
    const mine = listed;
    const listing = await readHistory(...names);

    mine.isLoading = false;
    if (listed !== mine)
        return;
    if (listing.outcome.error)
        mine.newestRecord = -1;
    show(byId("history-title"), new Text([listing.title, ...names].join(": ")));
    show(byId("records"), ...historyViews(listing));
}

/** @type {(status: Outcome<Status> | null) => void} */
function showStatus(status) {
    const value = status && status.value;

    show(byId("verdict"), status ? verdictView(status) : empty("", "Loading…"));
    show(byId("status"), ...value ? statusViews(value) : []);
    byId("time").textContent = value ? `${value.host}, ${value.screen.time}. All times are in this zone.` : "";
    byId("tools").hidden = !value;
    if (!value)
        return;
    if (verdict !== value.summary && byId("test").querySelector(".alert"))
        show(byId("test"), empty("", "The status has changed since the last test."));
    verdict = value.summary;
    newestRecord = value.newest_record_usec;
    if (listed.newestRecord !== newestRecord && !listed.isLoading && performance.now() >= listed.time + HISTORY_MSEC)
        loadHistory(listed.names);
}

/** @returns {Promise<void>} */
async function refresh() {
    if (cockpit.hidden) { // an old verdict must not be shown as the current one
        showStatus(null);
    } else if (!isLoading) {
        isLoading = true;
        showStatus(await readStatus().finally(() => { isLoading = false; }));
    }
}

/** @returns {Promise<void>} */
async function runTest() {
    const button = byId("run-test"), before = verdict;

    if (button.hasAttribute("aria-disabled"))
        return;
    button.setAttribute("aria-disabled", "true");
    show(byId("test"), empty("", "Testing…"));
    const checks = await runDoctor();
    show(byId("test"), ...verdict === before ? testViews(checks) : [empty("", "The status has changed during the test. Repeat it.")]);
    button.removeAttribute("aria-disabled");
}

/** @type {(event: Event) => Promise<void>} */
async function copyCommand({ target }) {
    const code = target instanceof Element && target.matches(".copy") && target.parentElement && target.parentElement.firstChild;

    if (!code)
        return;
    try {
        await navigator.clipboard.writeText(code.textContent || "");
        show(target, new Text("Copied"));
    } catch { // a remote page without TLS has no clipboard
        /** @type {Selection} */ (getSelection()).selectAllChildren(code);
        show(target, new Text("Press Ctrl+C"));
    }
}

followTheme();
document.addEventListener("click", copyCommand);
byId("run-test").addEventListener("click", runTest);
byId("search").addEventListener("submit", event => {
    event.preventDefault();
    show(byId("records"), empty("", "Loading…"));
    loadHistory([/** @type {HTMLInputElement} */ (byId("filter")).value.trim()].filter(Boolean));
});
cockpit.addEventListener("visibilitychange", refresh);
setInterval(refresh, STATUS_MSEC);
refresh();
