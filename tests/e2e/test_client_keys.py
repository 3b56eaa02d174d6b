"""Idempotency keys on a system whose getrandom fails: two requests with one key would share one grant."""

import re

from client_setups import Balancer, fault_library
from harness import check, equal, shared_cluster, unique
from program import UNAVAILABLE, Client
from test_client_agent import Agent, job, known


def due():
    """A job that is within its window at any minute of the real clock."""
    return job(known(unique("key")), every="1d", window="2d", misfire="run")


def test_keys_differ_without_getrandom():
    faults = fault_library("random_faults")
    with Balancer([shared_cluster().leader().http_port]) as balancer:
        client = Client(BATON_ENDPOINT=balancer.url, **faults)
        for _ in range(2):
            client.done("run", unique("key"), "--ttl", "1m", "--", "true")
            client.done("acquire", unique("key"), "--ttl", "1m")
            agent = Agent([due()], endpoints=[balancer.url], env=faults)
            agent.wait_lines()
            agent.stop()
        keys = set(re.findall(rb'(?:Idempotency-Key: |"idempotency_key":")(\w+)', balancer.requests))
    equal(len(keys), 6, f"different keys among {keys}")


def test_nothing_is_sent_without_a_random_source():
    faults = {**fault_library("random_faults"), "RANDOM_FAULTS_NO_DEVICE": "1"}
    with Balancer([shared_cluster().leader().http_port]) as balancer:
        client = Client(BATON_ENDPOINT=balancer.url, **faults)
        for arguments in (["run", "key", "--ttl", "1m", "--", "echo", "ran"], ["acquire", "key", "--ttl", "1m"]):
            said = client.refused(*arguments, code=UNAVAILABLE)
            check("getrandom" in said, f"baton {arguments[0]} names the cause: {said}")
        agent = Agent([due()], endpoints=[balancer.url], env=faults)
        agent.wait_log("can't generate an idempotency key")
        agent.stop()
        check(not re.search(rb"POST (?!/heartbeats )", balancer.requests), f"no acquire was sent: {balancer.requests}")
