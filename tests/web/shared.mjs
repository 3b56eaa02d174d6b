// The cluster that most tests share, with some seconds of life behind it.
import { order } from "./world.mjs";

let begun = null;

/** {cluster, nodes: {name: address}, leader: name}, `at` the leader's address. */
export async function shared() {
    begun ??= await order("cluster", { plays: true });
    return { ...begun, at: begun.nodes[begun.leader] };
}

let number = 0;
export const unique = (name) => `${name}-${number++}`;
