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

interface Problem {
    host_id?: string | null;
    id: string;
    severity: "fail" | "warn" | "ok";
    summary: string;
    cause: string;
    cure: string;
    commands: string[];
    host?: string | null;
    host_commands?: string[];
    follows_from?: number | null;
}

interface PowerDevice {
    agent: string;
    state: string;
    may_power_off?: boolean;
    tested?: boolean;
}

interface Host {
    name: string;
    state: string;
    local: boolean;
    if_lost?: string | null;
    if_lost_reason?: string;
    power_devices?: PowerDevice[];
}

interface Member {
    name: string;
    node: string | null;
    host: string | null;
    state: string;
    fenceable: boolean;
    elsewhere?: boolean;
    reason: string;
    last_fenced: number | null;
}

interface Group {
    name: string;
    members: Member[];
}

interface Status {
    ready: boolean;
    fully_ready?: boolean;
    summary: string;
    problems: Problem[];
    hosts: Host[];
    groups: Group[];
}

interface FenceRecord {
    time_usec?: number;
    time: number;
    requester: string | null;
    action: string;
    target: string | null;
    result: string | null;
    reason: string | null;
}

interface HostRecord extends FenceRecord {
    host: string;
    user?: string | null;
}

interface FenceHistory {
    records: FenceRecord[];
    host_power?: HostRecord[];
    host_events?: HostRecord[];
    truncated: boolean;
}

interface TestResult {
    ok: boolean;
    checks: Problem[];
}

interface Failure {
    id: string;
    message: string;
}

type Outcome<T> = { value: T, error?: undefined } | { value?: undefined, error: Failure };

type TestState = Outcome<TestResult> | "running";
