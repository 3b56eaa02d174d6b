#!/usr/bin/env python3
"""Makes a Pod of what Kubernetes itself would make one of, for `podman kube play`, which knows pods only:

    pod.py MANIFESTS KIND NAME FILES [HOST_PORT]

MANIFESTS has the StatefulSet, Job or CronJob that the Pod NAME belongs to. Secrets are directories of their names below FILES: podman
would mount them open to everybody, and still in base64. Named ports get a port of this host from HOST_PORT on. Probes are left out:
podman would run them with a curl inside the container. `pod.py MANIFESTS probes` prints their paths instead.
"""
import sys

import yaml

PROBES = ("startupProbe", "livenessProbe", "readinessProbe")


def find(path, kind):
    with open(path, encoding="utf-8") as file:
        return next(item for item in yaml.safe_load_all(file) if item and item["kind"] == kind)


def template_of(owner):
    spec = owner["spec"]
    return (spec["jobTemplate"]["spec"] if owner["kind"] == "CronJob" else spec)["template"]


def mount(volume, files):
    secret = volume.pop("secret", None)
    if secret is not None:
        volume["hostPath"] = {"path": f"{files}/{secret['secretName']}", "type": "Directory"}
    return volume


def pod_of(owner, name, files, host_port):
    template = template_of(owner)
    metadata, spec = dict(template.get("metadata") or {}, name=name), template["spec"]
    if owner["kind"] != "StatefulSet":
        metadata.setdefault("labels", {})["batch.kubernetes.io/job-name"] = name.rpartition("-")[0]
    spec["volumes"] = [mount(volume, files) for volume in spec.get("volumes", [])]
    for claim in owner["spec"].get("volumeClaimTemplates", []):
        claimed = {"claimName": f"{claim['metadata']['name']}-{name}"}
        spec["volumes"].append({"name": claim["metadata"]["name"], "persistentVolumeClaim": claimed})
    for container in spec["containers"]:
        for probe in PROBES:
            container.pop(probe, None)
        for i, port in enumerate(container.get("ports", [])):
            port["hostPort"] = host_port + i
        container["imagePullPolicy"] = "Never"
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}


def main():
    path, kind, *rest = sys.argv[1:]
    if kind == "probes":
        container = template_of(find(path, "StatefulSet"))["spec"]["containers"][0]
        for probe in PROBES:
            print(container[probe]["httpGet"]["path"])
        return
    name, files, *host_port = rest
    yaml.safe_dump(pod_of(find(path, kind), name, files, int(host_port[0]) if host_port else 0), sys.stdout)


main()
