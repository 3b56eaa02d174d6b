// The members, as the node that this page came from sees them.
import { ask } from "./api.js";
import { el, loading, put } from "./dom.js";

function lag(node, leaderIndex, isLeader) {
    if (!node.reachable) {
        return node.rebooting ? ["Rebooting", "warn"] : ["Unreachable", "bad"];
    }
    if (isLeader) {
        return ["Leader", "good"];
    }
    if (node.match_index === null) {
        return ["Reachable", "good"]; // only the leader knows more
    }
    const behind = Math.max(0, leaderIndex - node.match_index);
    return behind < 100 ? ["In sync", "good"] : [`${behind.toLocaleString()} entries behind`, "warn"];
}

/** The same page of another node, one that `linked` gives. */
export function pageOf(node) {
    return el("a", { href: `${location.protocol}//${node.http}/` }, `${node.name}’s page`);
}

/**
 * The nodes beside `own` whose pages this reader can open, as far as one can tell: all, when this page came from the address that
 * its node gives the others; none through a forwarded port or a proxy, for then such addresses may be good only inside.
 */
export function linked(nodes, own) {
    const here = nodes.find((node) => node.name === own);
    const isDirect = here !== undefined && pageOf(here).host === location.host;
    return isDirect ? nodes.filter((node) => node !== here) : [];
}

/** What `own` can't tell of the others, and who can. */
function unknown(cluster, own) {
    const leader = linked(cluster.nodes, own).find((node) => node.name === cluster.leader);
    const page = leader === undefined ? [] : [": ", pageOf(leader)];
    return [
        ...(own === cluster.leader ? [] : ["Only the leader reports replication lag", ...page, ". "]),
        el("code", {}, "baton cluster"), " queries all nodes.",
    ];
}

export class Cluster {
    constructor(place) {
        this.place = place;
        put(place, loading());
    }

    /** The health of this node with the members beside it. */
    async load() {
        const [{ value: health }, { value: cluster }] = await Promise.all([ask("GET", "/health"), ask("GET", "/cluster")]);
        const cards = cluster.nodes.map((node) => this.card(node, cluster, health));
        const shown = JSON.stringify([cards.map((card) => card.textContent), cluster.leader, cluster.change]);
        if (shown === this.shown) { // the focus may be there
            return { health, cluster };
        }
        this.shown = shown;
        put(this.place,
            el("ul", { class: "nodes" }, ...cards),
            cluster.change !== null && el("p", {}, `${cluster.change.name} is ${cluster.change.state}.`),
            cluster.nodes.length > 1 && el("p", { class: "quiet" }, ...unknown(cluster, health.node)));
        return { health, cluster };
    }

    card(node, cluster, health) {
        const isLeader = node.name === cluster.leader;
        const [state, kind] = lag(node, cluster.commit_index, isLeader);
        const isHere = node.name === health.node;
        return el("li", { class: kind },
            el("strong", {}, node.name),
            el("span", { class: `chip ${kind}` }, state),
            el("small", {}, [node.role, node.version, node.host && `on ${node.host}`, isHere && "this page’s node"].filter(Boolean).join(" · ")));
    }
}
