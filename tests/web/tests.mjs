// What the dashboard promises, tried in a real browser against real clusters.
import * as access from "./test_access.mjs";
import * as actions from "./test_actions.mjs";
import * as advice from "./test_advice.mjs";
import * as docs from "./test_docs.mjs";
import * as grid from "./test_grid.mjs";
import * as jobs from "./test_jobs.mjs";
import * as layout from "./test_layout.mjs";
import * as live from "./test_live.mjs";
import * as many from "./test_many.mjs";
import * as pauses from "./test_pauses.mjs";
import * as proxies from "./test_proxies.mjs";
import * as races from "./test_races.mjs";
import * as rounds from "./test_rounds.mjs";
import * as views from "./test_views.mjs";
import { runAll } from "./world.mjs";

await runAll({ ...views, ...live, ...actions, ...pauses, ...advice, ...races, ...jobs, ...rounds, ...grid, ...many, ...layout, ...access, ...docs, ...proxies });
