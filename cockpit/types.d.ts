// SPDX-License-Identifier: LGPL-2.1-or-later
// The parts of cockpit.js and of fence-virtctl-json(5) that the page uses.

interface ProcessError {
    problem: string | null;
    message: string;
}

interface CockpitProcess extends PromiseLike<string> {
    stream(callback: (data: string) => void): CockpitProcess;
    close(problem: string): void;
}

declare const cockpit: {
    hidden: boolean;
    spawn(argv: string[], options: { superuser: "require", err: "message" }): CockpitProcess;
    addEventListener(event: "visibilitychange", handler: () => void): void;
};

type Step = { label?: string, text: string, command?: string | null };

interface Problem {
    severity: string;
    title: string;
    cause: string | null;
    cure: Step[];
    effects: string[];
}

interface Status {
    host: string;
    summary: string;
    newest_record_usec: number;
    screen: { time: string, severity: string, lines: (Step & { kind: string })[], members: string[][], hosts: string[][], problems: Problem[] };
}

interface Checks {
    ok: boolean;
    screen: { time: string, total: string, problems: Problem[] };
}

interface Listing {
    title: string;
    outcome: Outcome<{ screen: { rows: string[][], failed: boolean[], notes: Step[] } }>;
}

interface Failure {
    id: string;
    message: string;
}

type Outcome<T> = { value: T, error?: undefined } | { value?: undefined, error: Failure };
