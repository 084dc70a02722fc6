// SPDX-License-Identifier: LGPL-2.1-or-later
// Runs fence-virtctl. These three calls only read, and the page makes no others.

const SCHEMA = 1;

/** @type {Record<string, Failure | undefined>} */
const PROBLEMS = {
    "access-denied": { id: "permission-denied", message: "Turn on administrative access to see the fencing status." },
    "not-found": { id: "failed", message: "fence-virtctl was not found. Install the package fence-virt-host." },
    timeout: { id: "failed", message: "fence-virtctl did not answer in time." },
};

/**
 * @template T
 * @param {number} seconds
 * @param {string} verb
 * @param {string[]} words
 * @returns {Promise<Outcome<T>>}
 */
async function run(seconds, verb, ...words) {
    const process = cockpit.spawn(["fence-virtctl", verb, "--json", ...words], { superuser: "require", err: "message" });
    const timer = setTimeout(() => process.close("timeout"), seconds * 1000);
    let output = "";
    let message = "fence-virtctl printed no result.";

    process.stream(data => { output += data; });
    try {
        await process;
    } catch (thrown) { // exit status 1 still comes with a document
        const error = /** @type {ProcessError} */ (thrown);
        if (error.problem)
            return { error: PROBLEMS[error.problem] || { id: "failed", message: error.message } };
        message = error.message;
    } finally {
        clearTimeout(timer);
    }

    try {
        const result = JSON.parse(output);
        if (result.schema === SCHEMA && (result.error || result.screen))
            return result.error ? { error: result.error } : { value: result };
        message = "This page does not know the output format of fence-virtctl. Install the same version of both packages.";
    } catch (error) {
        console.warn("Failed to parse the output of fence-virtctl:", error);
    }
    return { error: { id: "failed", message } };
}

/** @returns {Promise<Outcome<Status>>} */
export const readStatus = () => run(20, "status");

/** @returns {Promise<Outcome<Checks>>} */
export const runDoctor = () => run(120, "doctor");

/**
 * A host that is not connected to others refuses --all-hosts.
 * @param {string[]} names none, or a domain, node or host
 * @returns {Promise<Listing>}
 */
export async function readHistory(...names) {
    const outcome = await run(90, "history", "--all-hosts", "--", ...names);

    return outcome.value ? { title: "History of all hosts", outcome } : { title: "History of this host", outcome: await run(20, "history", "--", ...names) };
}
