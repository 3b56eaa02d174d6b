"""Makes guarded calls for ../package_calls.py, which describes the protocol: guarded.py sync|asyncio|etcd."""

import os
import sys

CRON = os.environ.get("CRON")


def baton_client():
    import baton_client

    return baton_client.Client()


def in_threads(call):
    def run(names, at_once):
        if at_once == 1:
            return list(map(call, names))
        import concurrent.futures

        with concurrent.futures.ThreadPoolExecutor(at_once) as pool:
            return list(pool.map(call, names))

    return run


def with_sync():
    client = baton_client()
    return in_threads(lambda name: client.lock(name, cron=CRON)(lambda: True)())


def with_asyncio():
    import asyncio

    client, loop = baton_client(), asyncio.new_event_loop()

    async def job():
        return True

    async def in_a_row(names):
        return [await client.lock(name, cron=CRON)(job)() for name in names]

    async def run(names, at_once):
        rows = await asyncio.gather(*(in_a_row(names[first::at_once]) for first in range(at_once)))
        return [result for row in rows for result in row]

    return lambda names, at_once: loop.run_until_complete(run(names, at_once))


def with_etcd():
    import etcd3

    host, port = os.environ["ETCD_ADDRESS"].split(":")
    client = etcd3.client(host, port, ca_cert=os.environ.get("BATON_CA_FILE"))

    def call(name):
        if name.startswith("held"):
            return try_once(client.lock(name))
        lock = client.lock(name)
        return lock.acquire() and lock.release()

    def try_once(lock):
        """The requests of Lock.acquire, which raises a TypeError with Debian's tenacity if the lock is held."""
        steps = client.transactions
        put = steps.put(lock.key, lock.uuid, lease=client.lease(lock.ttl))
        return client.transaction([steps.create(lock.key) == 0], [put], [steps.get(lock.key)])[0]

    return in_threads(call)


def main():
    run = {"sync": with_sync, "asyncio": with_asyncio, "etcd": with_etcd}[sys.argv[1]]()
    for line in sys.stdin:
        prefix, calls, at_once = line.split()
        print(sum(map(bool, run([f"{prefix}.{number}" for number in range(int(calls))], int(at_once)))), flush=True)


main()
