// Puts the page together: which view the URL selects, which view asks again when, and what an event means to each.
import { Activity } from "./activity.js";
import { hasToken, mayAct, noteRole, silence } from "./api.js";
import { Attention } from "./attention.js";
import { Cluster, linked } from "./cluster.js";
import { Connection, unreachable } from "./connection.js";
import { adminOnly } from "./dialog.js";
import { setText } from "./dom.js";
import { Freezes } from "./freezes.js";
import { Grid } from "./grid.js";
import { Hosts } from "./hosts.js";
import { JobPage } from "./job.js";
import { Jobs } from "./jobs.js";
import { Locks } from "./locks.js";
import { Refresher } from "./pace.js";
import { askFreeze } from "./pausing.js";
import { PlannedPauses } from "./planned.js";
import { readProblems } from "./problems.js";

const OF_THE_BANNER = ["problems", "cluster", "freezes"]; // these views load on every page
const PATIENCE_MS = 4000; // for the node's health, which costs it next to nothing

const { body } = document; // a sign-out takes it out of the document, while views may still be loading
const place = (id) => body.querySelector(`#${CSS.escape(id)}`);
const problems = new Map(); // what is asked for to why it didn't come
const awaited = new Set(OF_THE_BANNER); // the banner is not green before these views have loaded
let streamProblem; // why no event is heard; null while they are, and undefined at first
const loaded = new Set(); // the views that have loaded since the URL changed

/** A view's own Refresher; a problem is shown until the same job goes well. */
function keep(name, job, pace, isShown = () => true) {
    return new Refresher(async () => {
        if (!connection.isIn || !isShown()) {
            return;
        }
        try {
            await job();
            problems.delete(name);
            awaited.delete(name);
            if (!loaded.has(name)) { // it may have pushed the URL's section out of sight
                loaded.add(name);
                scrollToSection();
            }
        } catch (problem) {
            if (isShown()) { // else nothing would load it again, and the problem would stay
                problems.set(name, problem);
            }
        }
        showCurrency();
    }, pace);
}

/** Shows whether the page is up to date. It is not if a view has failed to load, even while the event stream seems open. */
function showCurrency() {
    const failures = [...problems.values()].filter((problem) => !problem.wantsToken);
    const isSilent = failures.some((problem) => problem.status === 0);
    const isCutOff = isSilent || (Boolean(streamProblem) && !connection.isPolling);
    const isLive = streamProblem === null && !isSilent;
    const refusal = failures.find((problem) => problem.status !== 0);
    place("link").className = isLive ? "link good" : "link bad";
    setText(place("link"), isLive ? "Live" : isCutOff ? "Not live" : connection.isPolling ? "Polling" : "");
    body.classList.toggle("gone", isCutOff || refusal !== undefined);
    attention.know({
        link: isSilent && connection.isIn ? unreachable() : streamProblem ?? null, isCutOff,
        problem: refusal?.message ?? null, isKnown: awaited.size === 0,
    });
}

/** After a time in which nothing was loaded, what the banner knew is no reason to be green. */
function doubt() {
    OF_THE_BANNER.forEach((name) => awaited.add(name));
    showCurrency();
}

const isOverview = () => !place("overview").hidden;
const refreshers = { // a job or a lock also changes with time, of which no event tells
    jobs: keep("jobs", () => jobs.load(), { every: 5000, least: 1000 }, isOverview),
    job: keep("job", loadJob, { every: 5000, least: 1000 }, () => jobPage.id !== null),
    problems: keep("problems", async () => attention.know({ status: await readProblems() }), { every: 5000, least: 1000 }),
    grid: keep("grid", () => grid.load(), { every: 10000, least: 2000 }, isOverview),
    hosts: keep("hosts", () => hosts.load(), { every: 10000, least: 2000 }, isOverview),
    cluster: keep("cluster", loadCluster, { every: 5000, least: 500 }),
    locks: keep("locks", () => locks.load(), { every: 5000, least: 1000 }, () => !place("service").hidden),
    freezes: keep("freezes", async () => attention.know({ freezes: await freezes.load() }), { every: 30000, least: 1000 }),
    planned: keep("planned", () => planned.load(), { every: 30000, least: 1000 }, () => !place("service").hidden),
};
const all = () => Object.values(refreshers).forEach((refresher) => refresher.now());

const attention = new Attention(place("attention"), { changed: all });
const jobs = new Jobs(place("jobs"), { wanted: () => refreshers.jobs.now() });
const jobPage = new JobPage(place("job"), { changed: all });
const grid = new Grid(place("report"));
const hosts = new Hosts(place("hosts"), { wanted: () => refreshers.hosts.now() });
const cluster = new Cluster(place("cluster"));
const locks = new Locks(place("locks"), { wanted: () => refreshers.locks.now(), changed: () => refreshers.locks.soon() });
const freezes = new Freezes(place("freezes"), { changed: all });
const planned = new PlannedPauses(place("planned"), { changed: all });
const activity = new Activity(place("activity"));

/** The id in #/jobs/ID, or null. */
function jobOfUrl() {
    const id = /^#\/jobs\/(.+)$/.exec(location.hash)?.[1] ?? null;
    try {
        return id && decodeURIComponent(id);
    } catch {
        return id; // the node says what is wrong with it
    }
}

/** The section that a URL such as #hosts names, if any. */
const sectionOfUrl = () => place(`${location.hash.slice(1)}-title`)?.parentElement ?? null;

/** The first section of a page is shown with the banner above it. */
function scrollToSection() {
    if (sectionOfUrl()?.previousElementSibling) {
        sectionOfUrl().scrollIntoView();
    }
}

/** Shows a job's page, the page of the lock service, or the overview, which keeps its search and page meanwhile. */
function route() {
    const [left, id] = [jobPage.id, jobOfUrl()];
    jobPage.open(id);
    place("job").hidden = id === null;
    const isService = place("service").contains(sectionOfUrl());
    place("service").hidden = !isService;
    place("overview").hidden = id !== null || isService;
    loaded.clear();
    [...problems.keys()].filter((name) => !OF_THE_BANNER.includes(name)).forEach((name) => problems.delete(name));
    attention.know({ job: id, isOverview: isOverview() });
    showCurrency();
    if (!connection.wantsToken) { // any other question was about the page that the reader has left
        document.querySelector("dialog")?.close();
    }
    if (sectionOfUrl() !== null) {
        scrollTo(0, 0);
        scrollToSection();
    } else if (id !== null) {
        scrollTo(0, 0);
        jobPage.heading.focus();
    } else if (left !== null) {
        jobs.focus(left);
    }
    all();
}

async function loadJob() {
    try {
        await jobPage.load();
    } catch (problem) {
        if (problem.code === "forbidden") { // the token may have lost the job's prefix
            jobPage.open(jobPage.id);
        }
        throw problem;
    }
}

async function loadCluster() {
    const overdue = setTimeout(() => { // a node that hangs keeps its connections open
        problems.set("cluster", silence());
        showCurrency();
    }, PATIENCE_MS);
    const { health, cluster: { nodes, token_role: role } } = await cluster.load().finally(() => clearTimeout(overdue));
    setText(place("node"), `${health.node} · ${health.version}`);
    const reasons = health.details.filter(({ note }) => !note);
    attention.know({ reasons, others: linked(nodes, health.node) });
    const couldAct = mayAct();
    noteRole(role);
    if (mayAct() !== couldAct) {
        showRole();
        all();
    }
}

/** The other buttons follow when their views load. */
function showRole() {
    Object.assign(place("freeze"), { disabled: false, title: "" }, adminOnly());
    attention.know({ mayAct: mayAct() });
}

// ---- what happens ----

const OF_A_RUN = ["jobs", "job", "problems", "hosts", "locks"];
const OF_A_JOB = ["jobs", "job", "problems"];
const OF_ALL_JOBS = ["freeze", "drain", "reset"]; // kinds of event

/** Kind of event to the views that it can change. */
const CHANGES = {
    granted: OF_A_RUN, released: OF_A_RUN, expired: OF_A_RUN, revoked: OF_A_RUN,
    missed: OF_A_JOB, failed: OF_A_JOB, triggered: OF_A_JOB, timetable: OF_A_JOB, mismatch: OF_A_JOB, policy: OF_A_JOB, halt: OF_A_JOB,
    freeze: [...OF_A_JOB, "freezes", "planned"], host: [...OF_A_JOB, "hosts"], drain: [...OF_A_JOB, "hosts"],
    member: ["cluster", "problems"], leader: ["cluster", "problems"],
    reset: Object.keys(refreshers), // something was missed
};

/** Events may have been missed, and the token's prefixes may have changed. */
function began() {
    activity.clear();
    grid.report.invalidate(null);
}

function heard(kind, data) {
    activity.add(kind, data);
    if (data.job ? kind in CHANGES : OF_ALL_JOBS.includes(kind)) { // only the events of a rolling job have `job`
        grid.report.invalidate(data.job ?? null);
        refreshers.grid.soon();
    }
    const isOfPage = kind === "halt" || (data.job ?? data.schedule_id ?? jobPage.id) === jobPage.id; // a halt covers a whole group
    for (const name of data.code === "capacity" ? ["cluster"] : CHANGES[kind] ?? []) {
        if (name !== "job" || isOfPage) {
            refreshers[name].soon();
        }
    }
}

/** `why` nothing is heard; null: it is. */
function linkChanged(why) {
    streamProblem = why;
    doubt();
    showRole();
    place("token").hidden = !connection.wantsToken;
    place("sign-out").hidden = !hasToken() || connection.wantsToken;
    if (connection.isIn) {
        all();
    }
}

const connection = new Connection({ began, heard, changed: linkChanged, readOnly: (readOnly) => attention.know({ readOnly }) });
place("token").addEventListener("click", () => connection.askToken());
place("sign-out").addEventListener("click", () => connection.signOut());
place("freeze").addEventListener("click", () => askFreeze(all));
place("skip").addEventListener("click", (event) => {
    event.preventDefault(); // its fragment would leave a job's page
    place("main").focus();
});
document.addEventListener("visibilitychange", doubt);
addEventListener("hashchange", route);
route();
