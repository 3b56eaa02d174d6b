// check.mjs ENGINE FILE…: is what is in each FILE (YAML, several documents) what Kubernetes understands, and as this project wants
// it? Prints one line for each complaint; 1 when there is any. ENGINE is a directory with node_modules.
//
// An API server ignores a key that it doesn't know, so that a typing mistake switches something off in silence. Schemas of
// Kubernetes find wrong values, and its types find unknown keys.
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';

const [engine, ...files] = process.argv.slice(2);
const modules = `${path.resolve(engine)}/node_modules`;
const require = createRequire(`${modules}/`);
const { parseAllDocuments } = require('yaml');

const complaints = [];
const complain = (where, what) => complaints.push(`${where}: ${what}`);

const packageOf = (object) =>
    object.apiVersion.startsWith('monitoring.coreos.com/') ? '@kubernetes-models/prometheus-operator' : 'kubernetes-models';
const nameOf = (object) => `${object.kind} ${object.metadata.name}`;

// ---- what Kubernetes understands ----

async function checkValues(where, object) {
    try {
        const models = await import(`${modules}/${packageOf(object)}/${object.apiVersion}/index.js`);
        new models[object.kind](object).validate();
    } catch (error) {
        complain(where, error.message);
    }
}

// All objects as constants of their types, in one program that never runs.
function checkKeys(checked) {
    const lines = checked.map(({ object }, i) =>
        `import type { I${object.kind} as T${i} } from '${packageOf(object)}/${object.apiVersion}/${object.kind}';` +
        ` export const object${i}: T${i} = ${JSON.stringify(object)};`);
    writeFileSync(path.join(engine, 'checked.ts'), lines.join('\n'));
    const options = ['--noEmit', '--strict', '--skipLibCheck', '--pretty', 'false', '--module', 'nodenext'];
    const tsc = spawnSync(`${modules}/.bin/tsc`, [...options, 'checked.ts'], { cwd: engine, encoding: 'utf8' });
    if (tsc.status === 0) {
        return;
    }
    // An indented line continues the previous error.
    for (const error of (tsc.stdout || `${tsc.error ?? tsc.stderr}`).trim().split(/\n(?! )/)) {
        const [, line, message] = /^checked\.ts\((\d+),\d+\): (.*)/s.exec(error) ?? [];
        complain(line ? checked[line - 1].where : 'tsc', (message ?? error).replace(/\n +/g, ' '));
    }
}

// ---- what this project wants ----

const podOf = (object) => object.spec?.jobTemplate?.spec.template ?? object.spec?.template;

// The "restricted" pod security standard, and a root filesystem that nobody can write to.
function checkConfined(where, { spec }) {
    const { runAsNonRoot, runAsUser, seccompProfile, ...others } = spec.securityContext ?? {};
    const rest = Object.keys(others).filter((key) => !['runAsGroup', 'fsGroup', 'fsGroupChangePolicy'].includes(key));
    if (!runAsNonRoot || !runAsUser || seccompProfile?.type !== 'RuntimeDefault' || rest.length > 0) {
        complain(where, `the pod isn't confined: ${JSON.stringify(spec.securityContext)}`);
    }
    if (spec.hostNetwork || spec.hostPID || spec.hostIPC || (spec.automountServiceAccountToken !== false && !spec.serviceAccountName)) {
        complain(where, 'the pod has what is its host\'s, or the default service account\'s token');
    }
    for (const container of [...spec.containers, ...(spec.initContainers ?? [])]) {
        const wanted = { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ['ALL'] } };
        if (!isDeepStrictEqual(container.securityContext, wanted)) {
            complain(where, `${container.name} isn't confined: ${JSON.stringify(container.securityContext)}`);
        }
        if (container.ports?.some((port) => port.hostPort) || !container.resources?.limits?.memory) {
            complain(where, `${container.name} has a port of its host's, or no bound on its memory`);
        }
        for (const { name } of container.volumeMounts ?? []) {
            if (!spec.volumes?.some((volume) => volume.name === name) && name !== 'data') {
                complain(where, `${container.name} mounts ${name}, which isn't there`);
            }
        }
    }
    for (const volume of spec.volumes ?? []) {
        if (!volume.emptyDir && !volume.configMap && (volume.secret ?? volume.projected)?.defaultMode !== 0o440) {
            complain(where, `volume ${volume.name} isn't a secret that only the process's group can read`);
        }
    }
}

const selects = (selector, labels) => Object.entries(selector).every(([key, value]) => labels[key] === value);

// Readiness needs a quorum: nodes have to start together, and to find each other before they are ready.
function checkFounding(where, set, objects) {
    const peers = objects.find(({ kind, metadata }) => kind === 'Service' && metadata.name === set.spec.serviceName);
    if (set.spec.podManagementPolicy !== 'Parallel') {
        complain(where, 'podManagementPolicy isn\'t Parallel');
    }
    if (set.spec.updateStrategy.rollingUpdate?.partition !== 0) {
        complain(where, 'a pod that is deleted during an update would come back as the old one');
    }
    if (peers?.spec.clusterIP !== 'None' || peers.spec.publishNotReadyAddresses !== true) {
        complain(where, 'its service isn\'t headless with publishNotReadyAddresses');
    }
    const { labels } = set.spec.template.metadata;
    for (const { kind, metadata, spec } of objects) {
        const selector = { Service: spec?.selector, PodDisruptionBudget: spec?.selector?.matchLabels,
            NetworkPolicy: spec?.podSelector?.matchLabels, StatefulSet: spec?.selector?.matchLabels }[kind];
        if (selector && !selects(selector, labels)) {
            complain(where, `${kind} ${metadata.name} doesn't select its pods`);
        }
    }
}

// Whatever decides where the nodes run, or lets their image be pulled, holds for every pod. Agents choose their own machines.
function checkPlacement(where, set, objects) {
    const placement = ({ metadata, spec }) => ({
        labels: { ...metadata.labels, 'app.kubernetes.io/name': '' },
        annotations: metadata.annotations,
        nodeSelector: spec.nodeSelector,
        tolerations: spec.tolerations,
        nodeAffinity: spec.affinity?.nodeAffinity,
        podAffinity: spec.affinity?.podAffinity,
        priorityClassName: spec.priorityClassName,
        imagePullSecrets: spec.imagePullSecrets,
        imagePullPolicy: spec.containers[0].imagePullPolicy,
    });
    const wanted = placement(podOf(set));
    for (const object of objects.filter(podOf)) {
        for (const [key, value] of Object.entries(placement(podOf(object)))) {
            const isAgentsOwn = object.kind === 'DaemonSet' && ['nodeSelector', 'nodeAffinity', 'podAffinity'].includes(key);
            if (!isAgentsOwn && !isDeepStrictEqual(value, wanted[key])) {
                complain(where, `${nameOf(object)} lacks its ${key}`);
            }
        }
    }
}

const checked = [];
for (const name of files) {
    const documents = parseAllDocuments(readFileSync(name, 'utf8'), { version: '1.1' }); // 0440 is octal there, as for Kubernetes
    const objects = documents.map((document) => document.toJS()).filter(Boolean);
    for (const object of objects) {
        const where = `${name}: ${nameOf(object)}`;
        checked.push({ where, object });
        await checkValues(where, object);
        if (podOf(object)) {
            checkConfined(where, podOf(object));
        }
        if (object.kind === 'StatefulSet') {
            checkFounding(where, object, objects);
            checkPlacement(where, object, objects);
        }
    }
}
checkKeys(checked);
console.log(`${checked.length} objects in ${files.length} files, ${complaints.length} complaints`);
for (const complaint of complaints) {
    console.log(complaint);
}
process.exit(complaints.length > 0 ? 1 : 0);
