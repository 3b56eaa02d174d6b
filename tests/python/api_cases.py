"""What only the Python package has, against the node at BATON_ENDPOINT. test_python_api.py runs each class in its own process."""

import asyncio
import concurrent.futures
import contextlib
import contextvars
import itertools
import json
import logging
import multiprocessing
import multiprocessing.pool
import os
import pickle
import queue
import signal
import socket
import subprocess
import sys
import threading
import time
import types
import unittest
import unittest.mock
import urllib.request
import uuid
import zoneinfo
from datetime import datetime, timedelta, timezone

import baton_client

client = baton_client.Client(timeout=60)
logging.getLogger("baton").addHandler(logging.NullHandler())


def api(method, path, **body):
    request = urllib.request.Request(os.environ["BATON_ENDPOINT"] + path, json.dumps(body).encode() if body else None, method=method)
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
        return json.load(response)


class Case(unittest.TestCase):
    def setUp(self):
        self.name = f"job-{uuid.uuid4()}"

    def runs(self, *fields):
        return [tuple(run.get(field) for field in fields) for run in api("GET", f"/schedules/{self.name}/runs")["runs"]]

    def revoke(self, **fields):
        api("POST", f"/locks/{self.name}/revoke", actor="ops", reason="test", **fields)

    def until(self, condition):
        deadline = time.monotonic() + 60
        while not condition():
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.02)

    def until_waiting(self, count):
        self.until(lambda: api("GET", f"/locks/{self.name}")["waiting"] == count)

    def tearDown(self):
        def has_no_threads():
            baton_client._idle.close_all()  # each time, because a scheduler may still be running jobs
            return not any(thread.name.startswith("baton") for thread in threading.enumerate())

        self.until(has_no_threads)


class Sync(Case):
    def test_a_skip_never_runs_the_body(self):
        with client.lock(self.name):
            with self.assertRaises(baton_client.Skipped) as raised, client.lock(self.name):
                self.fail("the body ran")
            skip = client.lock(self.name)(self.fail)()
        self.assertEqual((skip, bool(skip), skip.code), (pickle.loads(pickle.dumps(raised.exception)).skip, False, "lock_held"))
        self.assertRaises(RuntimeError, baton_client.current)

    def test_an_inner_skip_fails_the_outer_function(self):
        self.assertRaises(baton_client.Skipped, client.lock(self.name)(client.lock(self.name).__enter__))
        self.assertEqual(self.runs("outcome"), [("failed",)])

    def test_deferred_code_is_rejected(self):
        self.assertRaises(TypeError, client.lock(self.name), lambda: (yield))
        self.assertRaises(TypeError, client.lock(self.name)(lambda: asyncio.sleep(0)))

    def test_a_returned_generator_fails_the_run(self) -> None:
        async def rows():
            yield

        for function in (lambda: (row for row in "ab"), lambda: rows()):
            self.assertRaises(TypeError, client.lock(self.name)(function))
        self.assertEqual([(outcome, "returned a generator" in text) for outcome, text in self.runs("outcome", "message")], [("failed", True)] * 2)

    def test_a_returned_future_ends_under_the_lock(self) -> None:
        with concurrent.futures.ThreadPoolExecutor() as pool:
            submit = client.lock(self.name)(pool.submit)
            self.assertEqual(submit(lambda: time.sleep(0.1) or self.runs("outcome")).result(0), [("running",)])
            self.assertRaises(ValueError, submit, int, "x")
        self.assertEqual(self.runs("outcome"), [("failed",), ("succeeded",)])

    def test_a_returned_list_of_futures_ends_under_the_lock(self) -> None:
        def submit():
            futures[:] = pool.submit(time.sleep, 0.1), pool.submit(int, "x"), pool.submit(time.sleep, 0.1)
            return futures

        async def submit_async():
            return submit()

        futures = []
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for call in (client.lock(self.name)(submit), lambda: asyncio.run(client.lock(self.name)(submit_async)())):
                self.assertRaises(ValueError, call)
                self.assertTrue(all(future.done() for future in futures))
        self.assertEqual(self.runs("outcome"), [("failed",)] * 2)

    def test_returned_work_that_has_not_begun_or_cannot_end_is_refused(self) -> None:
        def lazy():
            return map(self.fail, "ab")

        async def coroutines():
            return [asyncio.sleep(0), asyncio.sleep(0)]

        guard = client.lock(self.name)
        self.assertRaises(TypeError, asyncio.run, guard(coroutines)())
        with multiprocessing.pool.ThreadPool(1) as pool, subprocess.Popen(["cat"], stdin=subprocess.PIPE) as reader:
            for result in (lazy(), filter(self.fail, "ab"), zip("ab", lazy()), itertools.chain(lazy()), {"rows": lazy()}, pool.imap(str, "ab"), reader):
                self.assertRaises(TypeError, guard(lambda value: value), result)
            abandoned = pool.map_async(time.sleep, [0.5] * 100, chunksize=1)
        self.assertRaises(TypeError, guard(lambda: abandoned))
        self.assertRaises(TypeError, guard(contextlib.contextmanager(lambda: (yield))))
        self.assertEqual(set(self.runs("outcome")), {("failed",)})

    def test_returned_work_that_has_begun_is_awaited(self) -> None:
        def work(*_):
            time.sleep(0.1)
            seen.extend(self.runs("outcome")[0])
            raise KeyError

        def started(worker):
            worker.start()
            return worker

        async def in_a_coroutine(start):
            return start()

        guard = client.lock(self.name)
        with concurrent.futures.ThreadPoolExecutor() as pool, multiprocessing.pool.ThreadPool(1) as other_pool:
            for call in (lambda start: guard(start)(), lambda start: asyncio.run(guard(in_a_coroutine)(start))):
                seen = []
                self.assertRaises(KeyError, call, lambda: {pool.submit(work): "a"})
                self.assertRaises(KeyError, call, lambda: {"a": [pool.submit(work)]})
                self.assertRaises(KeyError, call, lambda: [(n, pool.submit(work if n == 1999 else int)) for n in range(2000)])
                self.assertRaises(KeyError, call, lambda: other_pool.map_async(work, "a"))
                call(lambda: started(threading.Thread(target=self.assertRaises, args=[KeyError, work])))
                self.assertRaises(KeyError, call, lambda: concurrent.futures.wait([pool.submit(work)], timeout=0))
                self.assertEqual(seen, ["running"] * 6)
        self.assertRaises(ChildProcessError, guard(subprocess.Popen), "sleep 0.1; exit 3", shell=True)
        self.assertRaises(ChildProcessError, guard(started), multiprocessing.get_context("fork").Process(target=os._exit, args=[3]))

    def test_a_returned_asyncio_process_is_awaited_or_refused(self) -> None:
        async def killed() -> asyncio.subprocess.Process:
            process = await asyncio.create_subprocess_exec("sleep", "600")
            process.kill()
            return process

        guard = client.lock(self.name)
        self.assertRaises(ChildProcessError, asyncio.run, guard(killed)())
        with contextlib.closing(asyncio.new_event_loop()) as loop:
            process = loop.run_until_complete(asyncio.create_subprocess_exec("sleep", "600"))
            self.assertRaises(TypeError, guard(lambda: process))
            process.kill()
            loop.run_until_complete(process.wait())

    def test_an_ordinary_result_is_left_alone(self) -> None:
        cycle, rows, pairs = [], iter("ab"), zip("ab", [1, 2])
        cycle.append(cycle)
        joined, closed = (multiprocessing.Process(target=sys.exit, args=(code,)) for code in (3, 0))
        for child in (joined, closed):
            child.start()
            child.join()
        closed.close()
        cycle += [joined, closed, threading.current_thread(), multiprocessing.current_process()]
        with open(__file__, encoding="utf-8") as file, subprocess.Popen(["false"]) as process:
            process.wait()
            for result in (cycle, rows, pairs, file, process, {"a": [1]}, unittest.mock.MagicMock(), [[[0] * 10**4] * 10**4] * 10**4):
                self.assertIs(client.lock(self.name)(lambda value: value)(result), result)
            self.assertEqual((next(rows), next(pairs), file.tell()), ("a", ("a", 1), 0))

    def test_invalid_options(self):
        for options in ({"ttl": 0}, {"ttl": "1m"}, {"wait": -1}, {"max_runtime": -1}, {"wait": 3601}, {"attempts": 2}, {"every": 1, "attempts": 0},
                        {"cron": "@daily", "every": 1}, {"occurrence": datetime(2026, 1, 1)}, {"occurrence": "a b"}):  # fmt: skip
            with self.subTest(options):
                self.assertRaises(baton_client.InvalidArgument, client.lock, self.name, **options)
        with self.assertRaises(baton_client.InvalidArgument), client.lock(self.name, cron="61 * * * *", occurrence="once"):
            self.fail("the body ran")
        self.assertEqual(self.runs("outcome"), [("abandoned",)])

    def test_a_name_that_begins_with_127_uses_the_proxy(self):
        parse = baton_client._config.Endpoint.parse
        with unittest.mock.patch.dict(os.environ, http_proxy="http://proxy.test", no_proxy=""):
            self.assertIsNotNone(parse("127.example.com").proxy())
            self.assertIsNone(parse("127.8.9.10").proxy())

    def test_no_proxy_may_name_networks(self) -> None:
        with unittest.mock.patch.dict(os.environ, http_proxy="http://proxy.test", no_proxy="a.test,10.0.0.1/8, fd00::/8 [2001:db8::1],11.0.0.0/99"):
            for host, is_direct in (("10.1.2.3", True), ("[fd12::1]", True), ("[2001:db8::1]", True), ("11.0.0.1", False), ("b.test", False)):
                self.assertEqual(baton_client._config.Endpoint.parse(host).proxy() is None, is_direct, host)

    def test_the_proxy_is_chosen_as_by_libcurl(self) -> None:
        for variables, endpoint, proxy in (
            ({"HTTP_PROXY": "a"}, "http://n.test", None),
            ({"HTTP_PROXY": "a", "ALL_PROXY": "b"}, "http://n.test", "b"),
            ({"HTTPS_PROXY": "a", "https_proxy": ""}, "https://n.test", "a"),
            ({"all_proxy": "a", "NO_PROXY": "x .N.test"}, "http://a.n.test", None),
            ({"all_proxy": "a", "no_proxy": "n.test"}, "http://an.test", "a"),
            ({"all_proxy": "a", "no_proxy": "*"}, "http://n.test", None),
            ({"all_proxy": "a", "no_proxy": "x,*"}, "http://n.test", "a"),
        ):
            with unittest.mock.patch.dict(os.environ, variables, clear=True):
                self.assertEqual(getattr(baton_client._config.Endpoint.parse(endpoint).proxy(), "hostname", None), proxy, variables)

    def test_exits_and_interruptions(self):
        for error in (SystemExit(0), SystemExit(2), KeyboardInterrupt(), SystemExit("a secret")):
            with self.assertRaises(type(error)), client.lock(self.name):
                raise error
        self.assertEqual(self.runs("outcome", "message"), [("failed", "SystemExit"), ("failed", "KeyboardInterrupt"), ("failed", "SystemExit: 2"), ("succeeded", None)])

    def test_an_exit_with_0_is_a_success_unless_a_signal_handler_makes_it(self) -> None:
        import click

        def handler(number, frame):
            del number, frame
            sys.exit()

        def terminate(handler):
            signal.signal(signal.SIGTERM, handler)
            signal.raise_signal(signal.SIGTERM)

        async def terminate_in_a_loop():
            asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, sys.exit)
            signal.raise_signal(signal.SIGTERM)
            await asyncio.sleep(60)

        async def call(function, *arguments):
            function(*arguments)

        self.addCleanup(signal.signal, signal.SIGTERM, signal.SIG_DFL)
        context, interrupted, succeeded = click.Context(click.Command("job")), ("failed", "interrupted"), ("succeeded", None)
        for index, (job, expected) in enumerate((
            (lambda guard: guard(terminate)(lambda *_: sys.exit(0)), interrupted),
            (lambda guard: guard(terminate)(lambda number, frame: sys.exit(128 + number)), interrupted),
            (lambda guard: guard(terminate)(handler), interrupted),
            (lambda guard: asyncio.run(guard(call)(terminate, lambda *_: sys.exit(0))), interrupted),
            (lambda guard: guard(asyncio.run)(terminate_in_a_loop()), interrupted),
            (lambda guard: guard(asyncio.run)(call(sys.exit)), succeeded),
            (lambda guard: guard(context.exit)(0), succeeded),
            (lambda guard: guard(context.exit)(1), ("failed", "exit_code")),
        )):  # fmt: skip
            with self.subTest(index):
                self.assertRaises((SystemExit, click.exceptions.Exit), job, client.lock(f"{self.name}-{index}", cron="@yearly"))
                (firing,) = api("GET", f"/schedules/{self.name}-{index}/firings")["firings"]
                self.assertEqual((firing["state"], firing["reason"]), expected)

    def test_the_default_ttl_follows_the_policy(self):
        api("PUT", f"/schedules/{self.name}", estimated_duration_ms=600000)
        with client.lock(self.name) as lock:
            self.assertGreater(lock.remaining, 400)

    def test_stopping_early_is_no_success(self):
        with self.assertRaises(baton_client.LockLost) as raised, client.lock(self.name) as lock:
            self.revoke()
            self.assertRaises(baton_client.LockLost, lock.sleep, 60)
        self.assertEqual(raised.exception.code, "revoked")

    def test_a_revocation_just_before_the_return(self):
        with self.assertRaises(baton_client.LockLost), client.lock(self.name):
            self.revoke()

    def test_interrupt_ends_a_blocking_call(self):
        with self.assertRaises(baton_client.LockLost), client.lock(self.name, interrupt=True):
            self.revoke()
            time.sleep(60)
            self.fail("not interrupted")
        self.assertFalse(api("GET", f"/locks/{self.name}")["held"])

    def test_the_default_interrupt_is_repeated_and_passes_through_an_inner_lock(self) -> None:
        with self.assertRaises(baton_client.LockLost), client.lock(self.name):
            with self.assertRaises(baton_client.LockLost), client.lock(f"{self.name}-inner"):
                self.revoke(force=True)
                time.sleep(60)
            time.sleep(60)
            self.fail("not interrupted again")
        self.assertEqual((api("GET", f"/locks/{self.name}-inner")["held"], signal.getsignal(signal.SIGURG)), (False, signal.SIG_DFL))

    def test_a_loop_that_catches_every_exception_loses_one_item_and_stops(self) -> None:
        caught = []
        with self.assertRaisesRegex(baton_client.LockLost, f"{self.name}: the lock was revoked"), client.lock(self.name):
            for item in range(2):
                try:
                    with client.lock(f"{self.name}-{item}"):
                        if not item:
                            self.revoke(force=True)
                        time.sleep(60)
                except Exception as error:
                    caught.append(type(error))
        self.assertEqual((caught, api("GET", f"/locks/{self.name}-1")["held"]), ([baton_client.LockLost], False))

    def test_the_caller_gets_lock_lost_for_any_repeat_of_the_interrupt(self) -> None:
        with self.assertRaises(baton_client.LockLost), client.lock(self.name):
            with self.assertRaises(baton_client.LockLost):
                self.revoke(force=True)
                time.sleep(60)
            try:
                time.sleep(60)
            finally:
                with self.assertRaisesRegex(BaseException, "has not stopped"):
                    time.sleep(60)

    def test_after_max_runtime_the_default_interrupt_waits_until_an_inner_lock_is_lost(self) -> None:
        api("PUT", f"/schedules/{self.name}", safety_margin_ms=0)
        with client.lock(f"{self.name}-outer"), self.assertRaises(baton_client.LockLost), client.lock(self.name, ttl=3, max_runtime=0.01) as lock:
            renewed_after = time.monotonic() + lock.remaining + 1.5
            self.until(lambda: time.monotonic() + lock.remaining > renewed_after)
            self.revoke()
            time.sleep(60)
            self.fail("not interrupted")
        self.assertEqual(self.runs("outcome"), [("revoked",)])

    def outlast_the_loss(self, force: bool = True) -> None:
        """Keeps running for a while after the lock was revoked."""
        told = threading.Event()
        baton_client.current().on_lost(told.set)
        self.revoke(force=force)
        self.assertTrue(told.wait(60))
        time.sleep(0.3)

    def test_when_the_default_interrupt_holds_back(self) -> None:
        async def in_a_loop() -> None:
            self.outlast_the_loss()

        def with_a_handler() -> None:
            signal.signal(signal.SIGURG, lambda *_: self.fail("the program got a signal"))
            self.outlast_the_loss()

        self.addCleanup(signal.signal, signal.SIGURG, signal.SIG_DFL)
        for case, options, body in (
            ("time to stop", {"ttl": 3600}, lambda: self.outlast_the_loss(force=False)),
            ("turned off", {"interrupt": False}, self.outlast_the_loss),
            ("a coroutine that never awaits", {}, lambda: asyncio.run(in_a_loop())),
            ("a handler from inside the block", {}, with_a_handler),
            ("that handler, from before the block", {}, self.outlast_the_loss),
        ):
            has_ended = False
            with contextlib.suppress(baton_client.LockLost), client.lock(self.name, **options):
                body()
                has_ended = True
            self.assertTrue(has_ended, case)

    def make_the_interrupt_due(self) -> None:
        """Revokes a lock with a long TTL, and skips the time that its code gets to stop by itself."""
        lock = baton_client.current()
        lock._needs_interrupt = lambda: lock._state.reason is not None
        self.revoke()

    def test_the_default_interrupt_spares_a_clean_up_until_the_lock_ends(self) -> None:
        has_cleaned_up = False
        with self.assertRaises(baton_client.LockLost), client.lock(self.name, ttl=3600):
            with self.assertRaises(baton_client.LockLost):
                self.make_the_interrupt_due()
                time.sleep(60)
            time.sleep(1.5)
            baton_client.current()._state.deadline = baton_client._exchange.now() + 1
            has_cleaned_up = True
            time.sleep(60)
            self.fail("not interrupted again")
        self.assertTrue(has_cleaned_up)

    def test_the_default_interrupt_cancels_the_tasks_of_the_jobs_loop(self) -> None:
        async def main() -> None:
            other = asyncio.ensure_future(asyncio.sleep(60))
            with self.assertRaises(asyncio.CancelledError):
                self.make_the_interrupt_due()
                await asyncio.sleep(60)
            await asyncio.sleep(1.5)
            cancelled_at_clean_up.append(other.cancelled())
            baton_client.current()._state.deadline = 0
            with self.assertRaises(asyncio.CancelledError):
                await asyncio.sleep(60)
            await other
            self.fail("not cancelled as the lock ends")

        cancelled_at_clean_up: list[bool] = []
        self.assertRaises(baton_client.LockLost, client.lock(self.name, ttl=3600)(asyncio.run), main())
        self.assertEqual(cancelled_at_clean_up, [False])

    def test_the_default_interrupt_cancels_the_other_tasks_once_after_the_main_one(self) -> None:
        async def other() -> None:
            try:
                await asyncio.sleep(60)
            except asyncio.CancelledError:
                await asyncio.sleep(0.1)
                cleaned_up.append(True)

        async def main() -> None:
            tasks.append(asyncio.ensure_future(other()))
            self.make_the_interrupt_due()
            await asyncio.sleep(60)

        tasks: list[asyncio.Future[None]] = []
        cleaned_up: list[bool] = []
        with contextlib.closing(asyncio.new_event_loop()) as loop:
            for run in (asyncio.run, loop.run_until_complete):
                self.setUp()
                self.assertRaises(baton_client.LockLost, client.lock(self.name, ttl=3600)(run), main())
            loop.run_until_complete(tasks[-1])
        self.assertEqual(cleaned_up, [True, True])

    def test_the_default_interrupt_follows_a_loop_that_had_no_task_left(self) -> None:
        async def main() -> None:
            self.make_the_interrupt_due()
            self.until(lambda: baton_client.current().lost)
            time.sleep(0.3)

        with self.assertRaises(baton_client.LockLost), client.lock(self.name, ttl=3600):
            asyncio.run(main())
            time.sleep(60)
            self.fail("not interrupted")

    def test_the_default_interrupt_spares_a_loop_that_was_running_before_the_lock(self) -> None:
        async def main() -> None:
            with self.assertRaises(baton_client.LockLost), client.lock(self.name):
                self.outlast_the_loss()
                await asyncio.sleep(0.3)

        asyncio.run(main())

    def test_the_default_interrupt_spares_the_wait_for_returned_work(self) -> None:
        def submit():
            futures.append(pool.submit(contextvars.copy_context().run, self.outlast_the_loss))
            return futures

        futures = []
        with concurrent.futures.ThreadPoolExecutor() as pool:
            self.assertRaises(baton_client.LockLost, client.lock(self.name)(submit))
            self.assertTrue(futures[0].done())

    def test_another_thread_may_end_the_block(self) -> None:
        self.addCleanup(signal.signal, signal.SIGURG, signal.SIG_DFL)
        stack = contextlib.ExitStack()
        contextvars.copy_context().run(stack.enter_context, client.lock(self.name))  # keeps `current` from later tests
        with concurrent.futures.ThreadPoolExecutor() as pool:
            pool.submit(stack.close).result()
        self.assertEqual(self.runs("outcome"), [("succeeded",)])

    def test_kill_ends_the_process(self):
        program = f"import baton_client, time\nwith baton_client.Client().lock({self.name!r}, kill=True):\n print(flush=True); time.sleep(60)"
        with subprocess.Popen([sys.executable, "-B", "-c", program], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as child:
            child.stdout.readline()
            self.revoke(force=True)
            self.assertEqual(child.wait(), 76)

    @unittest.mock.patch("baton_client._idle.time", types.SimpleNamespace(monotonic=lambda: 0, sleep=time.sleep))
    @unittest.mock.patch("baton_client._connection.SHARED_FOR", 3600)
    @unittest.mock.patch("baton_client._session.MAX_PATIENCE", 3600)
    def test_calls_share_a_connection_until_it_is_old_but_not_with_a_forked_child(self):
        def connection_of_a_call():
            client.withdraw(self.name)
            (connection,) = baton_client._idle._expiries
            return connection

        first = connection_of_a_call()
        child = multiprocessing.get_context("fork").Process(target=lambda: self.assertIsNot(connection_of_a_call(), first))
        child.start()
        child.join()
        self.assertEqual(child.exitcode, 0)
        self.assertIs(connection_of_a_call(), first)
        with unittest.mock.patch("baton_client._connection.SHARED_FOR", 0):
            self.assertIsNot(connection_of_a_call(), first)

    @unittest.mock.patch("baton_client._idle.time", types.SimpleNamespace(monotonic=lambda: 0, sleep=time.sleep))
    @unittest.mock.patch("baton_client._connection.SHARED_FOR", 3600)
    @unittest.mock.patch("baton_client._idle.HANDSHAKE_GAP", 3600)
    def test_a_call_that_waits_for_its_handshake_gets_the_next_idle_connection(self):
        idle, own = baton_client._idle, baton_client.Client(timeout=60)
        self.assertIsNone(idle.await_handshake(own._config, 0, 3600), "a lone call connects at once")
        self.assertIsNone(idle.await_handshake(own._config, 0, 0.01), "the next one when its patience ends, even if the clock stands still")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            waiting = pool.submit(idle.await_handshake, own._config, 0, 60)
            self.until(lambda: idle._waiting)
            asleep = list(idle._waiting)
            client.withdraw(self.name)
            self.assertEqual(list(idle._waiting), asleep, "another client's connection wakes nobody")
            own.withdraw(self.name)
            connection = waiting.result()
        self.addCleanup(connection.end)
        self.assertEqual((connection.config, connection in idle._expiries, idle._waiting), (own._config, False, {}))

    def test_a_thread_finishes_the_response_that_the_caller_began_to_read(self):
        from baton_client._exchange import Connection, Exchange, Message, now

        response = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n"
        for cut in (0, 20, response.index(b"}"), len(response)):
            connection = Connection(client._config, 0, 0, False, 1)
            connection.sock, proxy = socket.socketpair()
            with self.subTest(cut=cut), proxy, contextlib.closing(connection):
                proxy.sendall(response[:cut])
                exchange, is_whole = Exchange(connection, Message("GET", "/"), 0, lambda: None, False), cut == len(response)
                self.assertEqual(exchange.try_without_thread(now() + (20 if is_whole else 0.05)), is_whole)
                if not is_whole:
                    proxy.sendall(response[cut:])
                    exchange.run()
                self.assertEqual(exchange.result.body, {})

    def test_a_forked_child_leaves_the_lock_alone_and_can_take_its_own(self):
        with client.lock(self.name):
            child = os.fork()
            if child:
                self.assertEqual(os.waitpid(child, 0)[1], 0)
                self.assertEqual(self.runs("outcome"), [("running",)])
        if not child:
            code = 1
            try:
                code = client.lock(f"{self.name}-child")(lambda: 0)()
            finally:
                os._exit(code)
        self.assertEqual(self.runs("outcome"), [("succeeded",)])

    def test_a_forked_worker_sees_renewals_and_the_loss(self):
        processes = multiprocessing.get_context("fork")
        saw_renewal = processes.Event()

        def work(lock):
            told, first = threading.Event(), time.monotonic() + lock.remaining
            lock.on_lost(told.set)
            self.until(lambda: lock.lost or time.monotonic() + lock.remaining > first + 0.5)
            lock.check()
            saw_renewal.set()
            self.assertRaisesRegex(baton_client.LockLost, "revoked", lock.sleep, 60)
            self.assertTrue(told.wait(60))

        api("PUT", f"/schedules/{self.name}", safety_margin_ms=0)
        with self.assertRaises(baton_client.LockLost), client.lock(self.name, ttl=4) as lock:
            worker = processes.Process(target=work, args=[lock])
            worker.start()
            self.until(lambda: saw_renewal.is_set() or not worker.is_alive())
            self.revoke()
            worker.join()
        self.assertEqual(worker.exitcode, 0)

    def test_a_forked_worker_must_stop_once_its_parent_has_released_the_lock(self):
        with client.lock(self.name) as lock:
            worker = multiprocessing.get_context("fork").Process(target=self.assertRaises, args=[baton_client.LockLost, lock.sleep, 30])
            worker.start()
        worker.join()
        self.assertEqual((worker.exitcode, lock.lost, self.runs("outcome")), (0, False, [("succeeded",)]))

    def test_max_runtime_tells_the_function_and_fails_the_run_when_it_returns(self):
        with self.assertRaises(baton_client.LockLost) as raised, client.lock(self.name, cron="@yearly", max_runtime=0.05) as lock:
            self.assertRaises(baton_client.LockLost, lock.sleep, 60)
            self.assertEqual(self.runs("outcome"), [("running",)])
        (firing,) = api("GET", f"/schedules/{self.name}/firings")["firings"]
        self.assertEqual((raised.exception.code, firing["state"], firing["reason"]), ("max_runtime", "failed", "max_runtime"))

    def test_max_runtime_fails_a_function_that_never_checks(self):
        self.assertRaises(baton_client.LockLost, client.lock(self.name, max_runtime=0.01)(time.sleep), 0.02)
        self.assertRaises(baton_client.LockLost, client.lock(self.name, max_runtime=0.05, interrupt=True)(lambda: time.sleep(600)))
        client.lock(self.name, max_runtime=0)(time.sleep)(0.01)
        self.assertEqual(self.runs("outcome"), [("succeeded",), ("failed",), ("failed",)])

    def test_a_standby_takes_over(self):
        guard = client.lock(self.name, every=timedelta(days=365), attempts=2)
        attempts = []
        standby = threading.Thread(target=guard(lambda: attempts.append(baton_client.current().attempt)))
        with self.assertRaises(ZeroDivisionError), guard:
            standby.start()
            self.until_waiting(1)
            raise ZeroDivisionError
        standby.join()
        self.assertEqual((attempts, self.runs("outcome")), ([2], [("succeeded",), ("failed",)]))


class Async(Case, unittest.IsolatedAsyncioTestCase):
    async def hold(self, started=None, **options):
        async with client.lock(self.name, **options):
            started.set()
            await asyncio.sleep(60)

    async def test_a_lost_lock_cancels_only_the_block(self):
        with self.assertRaises(baton_client.LockLost):
            async with client.lock(self.name):
                self.revoke()
                await asyncio.sleep(60)
                self.fail("not cancelled")
        await asyncio.sleep(0)
        self.assertEqual(getattr(asyncio.current_task(), "cancelling", int)(), 0)

    async def test_returned_work_is_awaited_or_refused(self) -> None:
        async def start(work):
            return work()

        async def outcomes():
            await asyncio.sleep(0.1)
            return self.runs("outcome")

        guard, tasks = client.lock(self.name), []
        self.assertEqual((await guard(start)(lambda: asyncio.create_task(outcomes()))).result(), [("running",)])
        with self.assertRaises(ValueError):
            await guard(start)(lambda: asyncio.to_thread(int, "x"))
        with self.assertRaises(TypeError):
            await guard(start)(lambda: (row for row in "ab"))
        self.assertRaises(TypeError, guard(lambda: tasks.append(asyncio.create_task(outcomes())) or tasks[0]))
        await asyncio.wait(tasks)
        self.assertEqual((tasks[0].cancelled(), self.runs("outcome")), (True, [("failed",)] * 3 + [("succeeded",)]))

    async def test_max_runtime_cancels_the_task(self):
        with self.assertRaisesRegex(baton_client.LockLost, "max_runtime"):
            await client.lock(self.name, max_runtime=timedelta(milliseconds=50))(asyncio.sleep)(600)
        self.assertEqual(self.runs("outcome"), [("failed",)])

    async def test_max_runtime_cancels_returned_tasks_and_waits_for_returned_threads(self) -> None:
        def work(lock):
            self.assertRaises(baton_client.LockLost, lock.sleep, 60)
            self.until(started[0].cancelled)
            time.sleep(0.1)
            return self.runs("outcome")

        async def start():
            started.extend([asyncio.create_task(asyncio.sleep(600)), pool.submit(work, baton_client.current())])
            return started

        started = []
        with concurrent.futures.ThreadPoolExecutor() as pool, self.assertRaisesRegex(baton_client.LockLost, "max_runtime"):
            await client.lock(self.name, max_runtime=0.5)(start)()
        self.assertEqual(started[1].result(), [("running",)])

    async def test_a_block_that_ends_before_it_is_cancelled_has_succeeded(self):
        with self.assertLogs("baton", "WARNING") as logs, self.assertRaises(baton_client.LockLost):
            async with client.lock(self.name):
                self.revoke(force=True)
                self.until(lambda: logs.records)  # the event loop gets no turn to cancel the task
        self.assertEqual(self.runs("late_outcome"), [("succeeded",)])

    async def test_the_callers_cancellation_is_reported_and_passed_on(self):
        started = asyncio.Event()
        task = asyncio.create_task(self.hold(started, cron="@yearly"))
        await started.wait()
        task.cancel()
        await asyncio.wait([task])
        (firing,) = api("GET", f"/schedules/{self.name}/firings")["firings"]
        self.assertEqual((task.cancelled(), firing["state"], firing["reason"]), (True, "failed", "interrupted"))

    async def test_a_wait_leaves_the_loop_free_and_can_be_cancelled(self):
        async with client.lock(self.name):
            task = asyncio.create_task(self.hold(wait=600))
            await asyncio.to_thread(self.until_waiting, 1)
            task.cancel()
            await asyncio.wait([task])
            self.assertTrue(task.cancelled())
            self.until_waiting(0)
        self.assertEqual(self.runs("outcome"), [("succeeded",)])


class Scheduler(Case):
    def setUp(self):
        from apscheduler import events
        from apscheduler.schedulers.background import BackgroundScheduler
        from baton_client.apscheduler import JobRefused, ThreadPoolExecutor

        super().setUp()
        self.refused, self.events = JobRefused, queue.SimpleQueue()
        self.scheduler = BackgroundScheduler(executors={"default": ThreadPoolExecutor(client)}, timezone="UTC")
        self.scheduler.add_listener(self.events.put, events.EVENT_JOB_EXECUTED | events.EVENT_JOB_ERROR | events.EVENT_JOB_MISSED)
        self.addCleanup(lambda: self.scheduler.running and self.scheduler.shutdown())
        logging.getLogger("apscheduler").addHandler(logging.NullHandler())

    def add(self, *trigger, **options):
        return self.scheduler.add_job(lambda: baton_client.current().occurrence, *trigger, **{"id": self.name, "misfire_grace_time": None, **options})

    def test_start_refuses_what_hosts_would_name_differently(self):
        for advice, trigger, options in (
            ("id=", "cron", {"id": None, "hour": 3}),
            ("id=", "interval", {"id": None, "minutes": 5}),
            ("run_date", "date", {"run_date": datetime(2100, 1, 1, microsecond=5)}),
        ):
            job = self.add(trigger, **options)
            self.assertRaisesRegex(self.refused, advice, self.scheduler.start)
            job.remove()

    def test_a_job_added_later_is_refused_at_once_and_when_due(self):
        self.scheduler.start()
        with self.assertLogs("apscheduler.executors.default", "ERROR"):
            self.add("cron", year=2100, id=None)
        self.add("cron", second="*", id=None)
        self.assertIsInstance(self.events.get(timeout=60).exception, self.refused)

    def test_an_interval_without_a_start_runs_once_in_each_period_since_1970(self) -> None:
        self.scheduler.start()
        period = datetime.fromtimestamp((time.time() // 25200 - 2) * 25200, timezone.utc)
        results = []
        for hours in (1, 6.9, 7):  # as on three hosts
            self.add("interval", hours=7, coalesce=False, next_run_time=period + timedelta(hours=hours), end_date=period + timedelta(hours=7.5))
            results.append(self.events.get(timeout=60).retval)
            self.until(lambda: not self.scheduler.get_jobs())
        names = [f"{start:%Y-%m-%dT%H:%M:%SZ}" for start in (period, period + timedelta(hours=7))]
        self.assertEqual((results[0], results[1].code, results[2]), (names[0], "occurrence_done", names[1]))

    def test_an_interval_without_a_start_runs_without_the_executors_attempts(self) -> None:
        from baton_client.apscheduler import ThreadPoolExecutor

        self.scheduler.add_executor(ThreadPoolExecutor(client, attempts=3, retry_delay=1), "retrying")
        self.scheduler.start()
        with self.assertLogs("apscheduler.executors.retrying", "WARNING") as logs:
            self.add("interval", days=400, next_run_time=datetime.now(timezone.utc), executor="retrying")
        self.assertIn("start_date", logs.output[0])
        self.assertEqual((self.events.get(timeout=60).exception, self.runs("outcome")), (None, [("succeeded",)]))

    def test_a_rolling_interval_without_a_start_has_no_timetable_and_waits_for_one_interval(self) -> None:
        from baton_client.apscheduler import ThreadPoolExecutor

        executor = ThreadPoolExecutor(baton_client.Client(holder="db-1", timeout=60), each_host=True)
        job = self.add("interval", hours=7)
        run_time = job.trigger.start_date
        with unittest.mock.patch("baton_client._guard.Acquisition", side_effect=KeyError) as acquisition:
            self.assertRaises(KeyError, executor._guarded(job, run_time))
        request = acquisition.call_args.args[1]
        self.assertEqual((request.timetable, round(request.window_end - run_time.timestamp())), (None, 7 * 3600 - 1))

    def test_an_unplanned_run_is_refused(self):
        self.add("cron", year=2100, next_run_time=datetime.now(timezone.utc))
        self.scheduler.start()
        self.assertRegex(str(self.events.get(timeout=60).exception), "next_run_time")

    def overdue(self, **options):
        """Starts a daily job whose last three firings are due, and returns their names."""
        last = (datetime.now(timezone.utc) - timedelta(hours=2)).replace(minute=0, second=0, microsecond=0)
        self.add("cron", hour=last.hour, next_run_time=last - timedelta(days=2), **options)
        self.scheduler.start()
        return [f"{last - timedelta(days=days):%Y-%m-%dT%H:%M:%SZ}" for days in (2, 1, 0)]

    def test_a_coalesced_run_is_the_latest_firing(self):
        names = self.overdue(coalesce=True, jitter=60)
        self.assertEqual((self.events.get(timeout=60).retval, self.runs("occurrence")), (names[2], [(names[2],)]))

    def test_catching_up_names_each_firing_and_a_misfire_takes_no_lock(self):
        names = self.overdue(coalesce=False, misfire_grace_time=36 * 3600)
        self.assertEqual([self.events.get(timeout=60).retval for _ in names], [None, *names[1:]])
        self.assertEqual(self.runs("occurrence"), [(names[2],), (names[1],)])

    def test_waiting_for_a_worker_is_no_misfire(self) -> None:
        from baton_client.apscheduler import ThreadPoolExecutor

        due = datetime.now(timezone.utc).replace(microsecond=0) - timedelta(seconds=10)
        self.scheduler.add_executor(ThreadPoolExecutor(client, max_workers=1), "single")
        with unittest.mock.patch("baton_client.apscheduler.datetime") as clock:
            clock.now.return_value = due
            for name, function in (("a", lambda: setattr(clock.now, "return_value", due + timedelta(hours=1))), ("b", lambda: "ran")):
                self.scheduler.add_job(function, "date", run_date=due, id=self.name + name, executor="single", misfire_grace_time=1)
            self.scheduler.start()
            self.assertEqual([self.events.get(timeout=60).retval for _ in "ab"], [None, "ran"])

    def test_a_catch_up_retries_past_the_next_firing(self):
        from baton_client.apscheduler import ThreadPoolExecutor

        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            self.scheduler.add_executor(ThreadPoolExecutor(baton_client.Client(f"http://127.0.0.1:{closed.getsockname()[1]}", timeout=2)), "cut off")
            began = datetime.now(timezone.utc)
            late = began.replace(microsecond=0) - timedelta(seconds=1)
            self.add("cron", second="*", executor="cut off", coalesce=False, next_run_time=late)
            with self.assertLogs("baton", "WARNING") as logs:
                self.scheduler.start()
                self.until(lambda: logs.records)
            self.scheduler.shutdown()
            self.assertGreaterEqual(logs.records[0].created - began.timestamp(), 2)

    def test_an_outage_ends_a_run_before_the_next_firing(self):
        from baton_client.apscheduler import ThreadPoolExecutor

        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            self.scheduler.add_executor(ThreadPoolExecutor(baton_client.Client(f"http://127.0.0.1:{closed.getsockname()[1]}", timeout=100)), "cut off")
            self.add("cron", second="*", executor="cut off", misfire_grace_time=1)  # a later run would be a catch-up
            self.scheduler.start()
            while not (event := self.events.get(timeout=30)).exception and event.retval is None:
                pass
            self.assertTrue(isinstance(event.exception, baton_client.Unavailable) or event.retval.code == "outside_window")  # if it began late
            self.scheduler.shutdown()

    def test_planned_times_and_timetables_agree_with_the_service(self):
        from apscheduler.triggers.combining import OrTrigger
        from apscheduler.triggers.cron import CronTrigger
        from baton_client import _triggers

        for fields in ({"day_of_week": "0"}, {"day_of_week": "fri-sun"}, {"day_of_week": "*/3"}, {"day": "last"},
                       {"day": "*/2"}, {"month": "feb-apr", "day": "5/10"}, {"month": "*/5"}):  # fmt: skip
            with self.subTest(fields):
                trigger = CronTrigger(timezone="Asia/Tokyo", **{"hour": (time.gmtime().tm_hour + 3) % 24, **fields})
                declared = api("PUT", f"/schedules/{self.name}/timetable", **_triggers.timetable(trigger))
                firing = trigger.get_next_fire_time(None, datetime.now(timezone.utc))
                self.assertEqual(datetime.fromisoformat(declared["next_at"].replace("Z", "+00:00")), firing)
        for fields in ({"day": 13, "day_of_week": "fri"}, {"week": 2}, {"day": "2nd mon"}):
            self.assertEqual(_triggers.timetable(CronTrigger(timezone="UTC", **fields)), {})
        either = OrTrigger([CronTrigger(hour=hour, timezone="UTC", jitter=60) for hour in (3, 15)], jitter=60)
        planned = datetime(2026, 1, 1, 15, tzinfo=timezone.utc)
        self.assertEqual(_triggers.planned_time(either, planned + timedelta(seconds=119.5)), planned)

    def test_a_time_that_the_clock_skips_runs_as_the_services_firing(self):
        from apscheduler.triggers.cron import CronTrigger

        trigger = CronTrigger(hour=2, minute=30, timezone="Europe/Berlin", end_date="2025-03-31 12:00:00")
        self.add(trigger, coalesce=False, next_run_time=trigger.get_next_fire_time(None, datetime(2025, 3, 29, tzinfo=timezone.utc)))
        self.scheduler.start()
        names = ["2025-03-29T01:30:00Z", "2025-03-30T01:00:00Z", "2025-03-31T00:30:00Z"]
        self.assertEqual([self.events.get(timeout=60).retval for _ in names], names)

    def test_each_local_time_around_a_clock_change_has_one_name(self):
        from apscheduler.triggers.combining import OrTrigger
        from apscheduler.triggers.cron import CronTrigger
        from apscheduler.triggers.interval import IntervalTrigger
        from baton_client import _triggers

        for zone in ("Europe/Berlin", zoneinfo.ZoneInfo("Europe/Berlin")):
            for trigger in (
                CronTrigger(hour="2,3", minute="15,45", timezone=zone),
                OrTrigger([CronTrigger(hour=2, minute=30, timezone=zone), CronTrigger(hour=9, timezone="UTC")]),
                IntervalTrigger(days=1, start_date="2020-01-01 09:00:00", timezone=zone),
            ):
                for start in (datetime(2025, 3, 29, tzinfo=timezone.utc), datetime(2025, 10, 25, tzinfo=timezone.utc)):
                    with self.subTest(trigger=trigger, start=start):
                        runs = [trigger.get_next_fire_time(None, start)]
                        while len(runs) < 12:
                            runs.append(trigger.get_next_fire_time(runs[-1], start + timedelta(days=30)))
                        planned = [_triggers.planned_time(trigger, run) for run in runs]
                        self.assertEqual(planned, [run.astimezone(timezone.utc) for run in runs])
                        local_times = {firing.astimezone(zoneinfo.ZoneInfo("Europe/Berlin")).replace(tzinfo=None) for firing in planned}
                        names = {_triggers.occurrence(trigger, firing) for firing in planned}
                        self.assertEqual(len(names), len(local_times))
            second = datetime(2025, 10, 26, 1, 30, tzinfo=timezone.utc)  # 02:30 again
            for hour, name in (("2", second - timedelta(hours=1)), ("*/2", second - timedelta(hours=1)), ("*", second), ("0-23", second)):
                self.assertEqual(_triggers.occurrence(CronTrigger(hour=hour, minute=30, timezone=zone), second), name)
        jittered = CronTrigger(hour=2, minute=30, jitter=3600, timezone="Europe/Berlin")
        early = datetime(2025, 3, 30, 1, 2, tzinfo=timezone.utc)  # 02:30 and 32 minutes is 03:02
        self.assertEqual(_triggers.planned_time(jittered, early), early.replace(minute=30))

    def test_a_coroutine_in_a_thread_pool_stops_no_other_job(self) -> None:
        self.scheduler.add_job(asyncio.sleep, "cron", [0], year=2100, id=f"{self.name}-async")
        with self.assertLogs("apscheduler.executors.default", "ERROR") as logs:
            names = self.overdue(coalesce=True)
        self.assertEqual(["AsyncIOExecutor" in line for line in logs.output], [True])
        self.assertEqual(self.events.get(timeout=60).retval, names[2])

    def test_jobs_with_one_id_in_two_stores_both_run(self) -> None:
        self.scheduler.add_jobstore("memory", "other")
        self.add("cron", year=2100, jobstore="other")
        with self.assertLogs("apscheduler.executors.default", "WARNING") as logs:
            names = self.overdue(coalesce=True)
        self.assertEqual(["Change one id" in line for line in logs.output], [True])
        self.assertEqual(self.events.get(timeout=60).retval, names[2])
        due = (datetime.now(timezone.utc) - timedelta(hours=1)).replace(minute=30, second=0, microsecond=0)
        self.add("cron", hour=due.hour, minute=30, next_run_time=due, jobstore="other", replace_existing=True)
        self.assertEqual(self.events.get(timeout=60).retval, f"{due:%Y-%m-%dT%H:%M:%SZ}")
        self.assertEqual(self.runs("outcome"), [("succeeded",)] * 2)

    def test_a_job_runs_although_the_service_refuses_its_ttl_and_its_timetable(self):
        from baton_client.apscheduler import ThreadPoolExecutor

        api("PUT", f"/schedules/{self.name}", estimated_duration_ms=600000)
        self.scheduler.add_executor(ThreadPoolExecutor(client, ttl=20), "short")
        with unittest.mock.patch("baton_client._triggers.zone_name", return_value="Mars/Olympus"), self.assertLogs("baton", "WARNING") as logs:
            names = self.overdue(coalesce=True, executor="short")
            self.assertEqual(self.events.get(timeout=60).retval, names[2])
        self.assertRegex("".join(logs.output), "630 s.*timetable wasn't declared")

    def test_the_executors_max_runtime_applies_to_its_jobs(self):
        from baton_client.apscheduler import ThreadPoolExecutor

        self.scheduler.add_executor(ThreadPoolExecutor(client, max_runtime=0.05), "limited")
        self.scheduler.add_job(lambda: baton_client.current().sleep(30), "cron", second="*", id=self.name, executor="limited")
        self.scheduler.start()
        while not (event := self.events.get(timeout=60)).exception:
            pass  # a misfire
        self.assertEqual(event.exception.code, "max_runtime")

    def test_removal_withdraws_the_timetable_and_shutdown_does_not(self):
        def declarers():
            found = api("GET", f"/timetables?prefix={self.name}")["timetables"]
            return {timetable["schedule_id"].removeprefix(self.name): timetable["declarers"] for timetable in found}

        hour = (time.gmtime().tm_hour + 12) % 24
        self.scheduler.add_jobstore("memory", "other")
        for suffix in ("kept", "removed", "shared", "rescheduled", "cleared"):
            api("PUT", f"/schedules/{self.name}{suffix}/timetable", cron=f"0 {hour} * * *", holder=client._config.holder)
            self.add("cron", hour=hour, id=self.name + suffix, jobstore="other" if suffix == "cleared" else "default")
        api("PUT", f"/schedules/{self.name}shared/timetable", cron=f"0 {hour} * * *", holder="another-host")
        self.scheduler.start()
        self.scheduler.remove_job(self.name + "removed")
        self.scheduler.remove_job(self.name + "shared")
        self.scheduler.reschedule_job(self.name + "rescheduled", trigger="cron", year=2100)
        self.scheduler.remove_all_jobs("other")
        self.scheduler.pause_job(self.name + "kept")
        self.scheduler.shutdown()
        self.assertEqual(declarers(), {"kept": [client._config.holder], "shared": ["another-host"]})
        client.withdraw(self.name + "removed")  # a second time is no error

    def test_each_host_waits_for_its_turn_and_leaves_when_the_job_is_removed(self) -> None:
        from baton_client.apscheduler import ThreadPoolExecutor

        host = baton_client.Client(holder="db-1", timeout=60)
        self.scheduler.add_executor(ThreadPoolExecutor(host, prefix="p.", each_host=baton_client.EachHost(group=self.name)), "each")
        member = f"p.{self.name}@db-1"
        with client.lock(f"other-{self.name}", each_host=baton_client.EachHost(group=f"p.{self.name}")):
            names = self.overdue(coalesce=True, executor="each")
            self.until(lambda: api("GET", f"/locks/{member}")["waiting"] == 1)
            self.assertEqual(api("GET", f"/schedules/{member}/timetable")["constraints"]["job"], f"p.{self.name}")
        self.assertEqual(self.events.get(timeout=60).retval, names[2])
        self.scheduler.remove_job(self.name)
        self.until(lambda: not api("GET", f"/timetables?prefix={member}")["timetables"])


class Celery(Case):
    """`apply` runs a task and its retries in this process."""

    def setUp(self):
        import celery.signals

        super().setUp()
        self.app = celery.Celery(broker="memory://")
        self.sent = []
        celery.signals.before_task_publish.connect(self.on_publish)
        self.addCleanup(celery.signals.before_task_publish.disconnect, self.on_publish)
        self.guard = client.lock(self.name, cron=f"0 {(time.gmtime().tm_hour + 12) % 24} * * *", timezone="UTC")
        self.calls = []

    def on_publish(self, **message):
        self.sent.append(message)

    def task(self, failures, guard=None, error=ConnectionError, **options):
        def report():
            self.calls.append(baton_client.current().occurrence)
            if len(self.calls) <= failures:
                raise error

        return self.app.task(name=self.name, shared=False, **options)((guard or self.guard)(report))

    def state(self):
        return api("GET", f"/schedules/{self.name}/firings")["firings"][0]["state"]

    def test_a_retry_is_the_next_attempt_of_its_firing(self):
        task = self.task(2, autoretry_for=(ConnectionError,))
        self.assertEqual((task.apply().result, task.apply().result.code), (None, "occurrence_done"))
        self.assertEqual((self.runs("attempt", "outcome"), self.state()), ([(3, "succeeded"), (2, "failed"), (1, "failed")], "succeeded"))

    def test_the_last_retry_fails_the_task_and_the_firing(self):
        result = self.task(9, autoretry_for=(ConnectionError,), max_retries=2).apply()
        self.assertEqual((result.state, len(self.calls), self.state()), ("FAILURE", 3, "failed"))

    def test_another_hosts_message_gets_no_attempt_that_is_meant_for_a_retry(self):
        task = self.task(1, autoretry_for=(KeyError,))
        self.assertEqual((task.apply().state, task.apply().result.code, len(self.calls)), ("FAILURE", "attempts_exhausted", 1))

    def test_without_retries_a_failure_is_final(self):
        self.assertEqual((self.task(1).apply().state, self.state()), ("FAILURE", "failed"))

    def test_a_retry_runs_although_the_firing_has_no_attempt_left(self):
        task = self.task(2, client.lock(self.name, occurrence="batch-7"), autoretry_for=(ConnectionError,))
        self.assertEqual((task.apply().state, self.calls), ("SUCCESS", ["batch-7", "retry-1:batch-7", "retry-2:batch-7"]))

    def deliver(self, task, /, **request):
        """Returns the task's result or Celery's exception."""
        from celery.app.trace import build_tracer

        traced = build_tracer(task.name, task, eager=True, propagate=True, app=self.app)
        result = traced(request.get("id", "message"), (), {}, {"id": "message", "delivery_info": {}, **request})
        return result.info.retval if result.info else result.retval

    def redeliver(self, task, **request):
        return self.deliver(task, **{"delivery_info": {"redelivered": True}, **request})

    def come_back(self, task, **request):
        """Delivers the newest message that was sent."""
        return self.deliver(task, **{**self.sent[-1]["headers"], **request})

    def assert_sent_again(self, result):
        self.assertEqual(type(result).__name__, "Ignore")

    def hold(self, retries=None, **fields):
        """Takes the lock as a worker that lives until `die`. With `retries`, its task has acks_late."""
        api("PUT", f"/schedules/{self.name}", safety_margin_ms=0)
        request = self.guard._request
        metadata = None if retries is None else {"celery_task_id": "message", "retries": retries, "replaced": 0}
        fields = {"timetable": request.timetable, "occurrence": request.occurrence, "metadata": metadata, **fields}
        grant = api("POST", f"/locks/{self.name}", holder="dead", ttl_ms=2000, **fields)
        self.death = threading.Event()
        self.addCleanup(self.death.set)

        def renew(name, death):
            with contextlib.suppress(OSError):  # the lock is released
                while not death.wait(0.1):
                    api("POST", f"/locks/{name}/renew", token=grant["token"], ttl_ms=2000)

        threading.Thread(target=renew, args=(self.name, self.death)).start()
        return grant

    def die(self, grant):
        self.death.set()
        self.until(lambda: (grant["token"], "expired") in self.runs("token", "outcome"))

    def release(self, grant, outcome):
        api("DELETE", f"/locks/{self.name}?token={grant['token']}&outcome={outcome}")

    def test_a_redelivery_is_the_next_attempt_of_a_lost_run(self) -> None:
        grant, task = self.hold(), self.task(0)
        self.assert_sent_again(self.redeliver(task))
        self.die(grant)
        self.assertEqual((self.come_back(task), self.come_back(task).code, self.calls), (None, "occurrence_done", [grant["occurrence"]]))
        self.assertEqual((self.runs("attempt", "outcome"), self.state()), ([(2, "succeeded"), (1, "expired")], "succeeded"))
        timetable = api("GET", f"/schedules/{self.name}/timetable")
        self.assertEqual((timetable["max_attempts"], timetable["conflicts"]), (1, []))

    def test_a_task_is_sent_again_as_it_came_but_never_expires(self) -> None:
        self.hold()
        began = time.time()
        chain, route = [dict(self.app.signature("next"))], {"redelivered": True, "exchange": "", "routing_key": "slow", "priority": 7}
        self.redeliver(self.task(0, expires=5), retries=2, timelimit=[9, 8], expires="2099-01-01T00:00:00Z", chain=chain, delivery_info=route)
        (sent,) = self.sent
        self.assertEqual([sent["headers"][name] for name in ("id", "retries", "timelimit", "expires")], ["message", 2, [9, 8], None])
        self.assertEqual((sent["routing_key"], sent["properties"]["priority"], sent["body"][2]["chain"]), ("slow", 7, chain))
        self.assertGreater(datetime.fromisoformat(sent["headers"]["eta"]).timestamp(), began + 2)

    def test_a_task_that_was_sent_again_sends_no_retry(self) -> None:
        @self.app.task(name=self.name, shared=False, bind=True)
        def task(this):
            try:
                self.guard(self.fail)()
            except Exception as error:
                raise this.retry(exc=error) from error

        self.hold()
        self.assert_sent_again(self.redeliver(task))
        self.assertEqual(len(self.sent), 1)

    def test_a_task_is_not_sent_again_if_it_is_eager_or_the_broker_is_down(self) -> None:
        self.hold(0)
        task = self.task(0, acks_late=True)
        self.assertEqual((task.apply(task_id="message").result.code, self.sent), ("lock_held", []))
        with unittest.mock.patch.object(self.app, "send_task", side_effect=ConnectionError):
            self.assertTrue(self.deliver(task).requeue)

    def test_without_a_mark_only_the_same_message_or_a_lost_run_counts(self) -> None:
        grant, task = self.hold(0), self.task(0, acks_late=True)
        for other in ({"id": "other"}, {"replaced_task_nesting": 1}):
            self.assertEqual(self.deliver(task, **other).code, "lock_held")
        self.assert_sent_again(self.deliver(task))
        self.die(grant)
        with unittest.mock.patch.object(task, "acks_late", False):
            self.assertEqual(self.deliver(task).code, "attempts_exhausted")
        self.assertEqual((self.deliver(task), self.state()), (None, "succeeded"))

    def test_a_task_is_sent_again_for_each_worker_that_dies(self) -> None:
        self.guard = client.lock(self.name, cron=self.guard._request.timetable["cron"], timezone="UTC", attempts=2)  # it would stand by
        task = self.task(0, acks_late=True)
        for deliver in (self.deliver, self.come_back):
            grant = self.hold(0)
            self.assert_sent_again(deliver(task))
            self.die(grant)
        self.assertEqual((self.come_back(task), len(self.calls)), (None, 1))

    def test_a_task_does_not_wait_for_its_own_lock(self) -> None:
        task = self.task(0, lambda body: self.guard(self.guard(body)), acks_late=True)
        self.assertEqual((self.redeliver(task).code, self.sent), ("lock_held", []))

    def test_a_broadcast_that_is_sent_again_does_not_run_on_other_hosts(self) -> None:
        guards = [baton_client.Client(holder=holder).lock(self.name, each_host=True, wait=0) for holder in "ab"]
        with guards[0]._copy():
            self.assert_sent_again(self.redeliver(self.task(0, guards[0])))
        self.name += "-b"
        self.assertEqual((self.come_back(self.task(0, guards[1])).code, self.calls), ("occurrence_done", []))

    def test_a_redelivery_runs_after_another_firings_run(self) -> None:
        grant, task = self.hold(timetable=None, occurrence="batch-6"), self.task(0, client.lock(self.name, occurrence="batch-7"))
        self.assert_sent_again(self.redeliver(task))
        self.release(grant, "succeeded")
        self.assertEqual((self.come_back(task), self.calls), (None, ["batch-7"]))

    def test_two_redelivered_copies_repeat_a_lost_run_once(self) -> None:
        grant, task = self.hold(), self.task(9, autoretry_for=(KeyError,))
        self.assert_sent_again(self.redeliver(task))
        self.die(grant)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            copies = [pool.submit(self.come_back, task) for _ in "ab"]
        self.assertEqual((sorted(bool(copy.exception()) for copy in copies), len(self.calls)), ([False, True], 1))

    def test_a_redelivery_repeats_a_lost_run_without_a_timetable(self) -> None:
        for occurrence in (None, "batch-7"):
            self.setUp()
            grant, task = self.hold(timetable=None, occurrence=occurrence), self.task(0, client.lock(self.name, occurrence=occurrence))
            self.assert_sent_again(self.redeliver(task))
            self.die(grant)
            self.come_back(task)
            self.assertEqual(self.calls, [occurrence and f"retry-lost{grant['token']}:batch-7"])

    def test_taking_back_an_attempt_keeps_another_hosts_times(self) -> None:
        from baton_client._celery_redelivery import EarlierRuns

        api("PUT", f"/schedules/{self.name}/timetable", cron="7 7 * * *", timezone="UTC", holder="other")
        with contextlib.closing(baton_client._session.Session(self.guard._config)) as session:
            EarlierRuns(session, self.guard._request, None).restore_timetable()
        self.assertEqual(api("GET", f"/schedules/{self.name}/timetable")["cron"], "7 7 * * *")

    def test_a_redelivery_repeats_a_run_that_was_terminated(self) -> None:
        self.assertRaises(SystemExit, self.guard(sys.exit), signal.SIGTERM - 256)
        self.assertEqual((self.redeliver(self.task(0)), self.state()), (None, "succeeded"))

    def test_a_redelivery_follows_a_run_to_its_end_and_is_skipped_only_for_another_task(self) -> None:
        for retries, outcome, end in ((0, "succeeded", "Ignore"), (0, "failed", "Ignore"), (None, "succeeded", "Skip"), (None, "failed", "Skip")):
            self.setUp()
            grant, task = self.hold(retries, timetable=None, occurrence=None), self.task(0, client.lock(self.name), acks_late=True)
            for deliver in (self.redeliver, self.come_back, self.come_back):
                self.assert_sent_again(deliver(task))
            self.release(grant, outcome)
            self.assertEqual((type(self.come_back(task)).__name__, self.calls, len(self.sent)), (end, [], 3))

    def test_a_redelivery_outlasts_renewals_and_an_outage_within_the_visibility_timeout(self) -> None:
        self.app.conf.broker_transport_options = {"visibility_timeout": 2}
        grant, task = self.hold(0), self.task(0, acks_late=True)
        self.assert_sent_again(self.redeliver(task))
        self.assert_sent_again(self.come_back(task))
        with unittest.mock.patch("baton_client._session.Session.call", side_effect=baton_client.Unavailable("down")):
            self.assert_sent_again(self.come_back(task))
        self.assertLessEqual(datetime.fromisoformat(self.sent[-1]["headers"]["eta"]).timestamp(), time.time() + 1)
        self.die(grant)
        self.assertEqual((self.come_back(task), len(self.sent), self.state()), (None, 3, "succeeded"))

    def test_a_countdown_does_not_repeat_the_work_under_an_earlier_lock(self) -> None:
        @self.app.task(name=self.name, shared=False, acks_late=True)
        def task():
            client.lock(f"{self.name}-first")(self.calls.append)("first")
            self.guard(self.calls.append)("second")

        grant = self.hold(0)
        for deliver in (self.redeliver, self.come_back, self.come_back):
            self.assert_sent_again(deliver(task))
        self.die(grant)
        self.assertEqual((self.come_back(task), self.calls), (None, ["first", "first", "second"]))

    def test_a_retry_without_a_note_repeats_the_run_of_a_dead_process(self) -> None:
        """Such is the retry of task_retry_on_worker_lost."""
        for acks_late, is_held in itertools.product((False, True), repeat=2):
            self.setUp()
            grant, task = self.hold(0 if acks_late else None), self.task(0, acks_late=acks_late)
            if is_held:
                self.assert_sent_again(self.deliver(task, retries=1))
            self.die(grant)
            result = self.come_back(task) if is_held else self.deliver(task, retries=1)
            self.assertEqual((result, self.calls), (None, [grant["occurrence"]]))

    def storing_task(self):
        self.app.conf.result_backend = "cache+memory://"
        return self.task(0, store_eager_result=True)

    def following(self):
        @self.app.task(name="following", shared=False)
        def task(*_):
            pass

        return task

    def stored(self, task_id: str) -> tuple[str, object]:
        result = self.app.AsyncResult(task_id)
        return result.state, result.result

    def test_a_skip_is_stored_but_replaces_no_result_of_its_own_task(self) -> None:
        task, first, second = self.storing_task(), f"{self.name}-first", f"{self.name}-second"
        grant = self.hold(metadata={"celery_task_id": first, "retries": 0, "replaced": 0})
        self.assert_sent_again(self.deliver(task, id=first))  # a stored success would be final
        self.release(grant, "failed")
        self.app.backend.mark_as_failure(first, OSError())
        for task_id in (first, second):
            self.deliver(task, id=task_id)
        self.assertEqual((self.stored(first)[0], self.stored(second)[0], self.stored(second)[1]["code"]), ("FAILURE", "SUCCESS", "attempts_exhausted"))

    def test_any_serializer_stores_a_skip(self) -> None:
        self.guard(int)()
        for serializer, kind in (("json", dict), ("yaml", dict), ("pickle", baton_client.Skip)):
            self.app = type(self.app)(broker="memory://")
            self.app.conf.update(result_serializer=serializer, accept_content=[serializer])
            self.deliver(self.storing_task(), id=f"{self.name}-{serializer}")
            state, result = self.stored(f"{self.name}-{serializer}")
            self.assertEqual((state, type(result)), ("SUCCESS", kind))

    def test_a_skip_revokes_every_task_in_the_rest_of_its_chain(self) -> None:
        from celery import chord, group

        task, following = self.storing_task(), self.following()
        ids = [f"{self.name}-{number}" for number in range(3)]
        first, second, body = (following.s().set(task_id=task_id) for task_id in ids)
        self.guard(int)()
        self.deliver(task, id=self.name, chain=[chord([second], body).set(task_id="chord"), group([first]).set(task_id="group")])
        self.assertEqual([self.stored(task_id)[0] for task_id in (self.name, *ids)], ["SUCCESS", "REVOKED", "REVOKED", "REVOKED"])

    def test_a_skip_is_no_argument_of_another_task(self) -> None:
        from celery import chain, chord, group

        self.app.conf.task_serializer = "pickle"  # which could send a Skip
        task, following = self.storing_task(), self.following()
        self.guard(int)()
        links = [following.s(), group(following.si(), following.s()), chain(following.s(), following.si()), chord([following.s()], following.si())]
        self.deliver(task, id=self.name, callbacks=links, chain=[following.s().set(task_id=f"{self.name}-next")])
        self.assertEqual((self.sent, self.stored(self.name)[0], self.stored(f"{self.name}-next")[0]), ([], "SUCCESS", "REVOKED"))
        self.deliver(task, id=f"{self.name}-part", chord=following.s())
        self.assertEqual(self.stored(f"{self.name}-part")[0], "REVOKED")
        self.deliver(task, id=f"{self.name}-last", callbacks=[following.s(), following.si(1)], chain=[group(following.si(2))])
        self.assertEqual([tuple(message["body"][0]) for message in self.sent], [(1,), (2,)])

    def test_a_task_that_calls_a_skipped_function_continues_its_chain_unless_it_returns_the_skip(self) -> None:
        from kombu.exceptions import EncodeError

        @self.app.task(name=self.name, shared=False)
        def task():
            skip = helper()
            return skip if self.sent else "own"

        self.guard(int)()
        following, helper = self.following(), self.guard(int)
        self.deliver(task, chain=[following.s()])
        self.assertEqual([tuple(message["body"][0]) for message in self.sent], [("own",)])
        helpers = helper, self.app.task(name="helper", shared=False)(helper)
        for helper, serializer in itertools.product(helpers, ("json", "pickle")):
            with self.subTest(helper=helper, serializer=serializer):
                self.assertRaises(EncodeError, self.deliver, task, chain=[following.s().set(serializer=serializer)])

    def test_a_replaced_task_has_succeeded(self) -> None:
        @self.app.task(name=self.name, shared=False, bind=True)
        @self.guard
        def task(this):
            return this.replace(this.s())

        self.deliver(task)
        self.assertEqual(self.state(), "succeeded")

    def test_only_a_task_that_is_requeued_runs_again(self) -> None:
        from celery.exceptions import Ignore, Reject

        requeue = Reject(requeue=True)
        for error, acks_late, occurrence, calls in (
            (requeue, True, None, 2), (requeue, True, "batch-7", 2), (requeue, False, None, 1), (Reject(), True, None, 1), (Ignore(), True, None, 1),
        ):  # fmt: skip
            self.setUp()
            guard = client.lock(self.name, occurrence=occurrence) if occurrence else self.guard
            task = self.task(1, guard, error, acks_late=acks_late)
            self.deliver(task)
            self.redeliver(task)
            self.assertEqual((len(self.calls), self.runs("outcome")[-1]), (calls, ("failed",)))

    def test_a_retry_that_raises_nothing_fails_the_attempt(self) -> None:
        @self.app.task(name=self.name, shared=False, bind=True)
        @self.guard
        def task(this):
            if this.request.retries:
                this.delay()  # another message is no retry
            else:
                this.retry(throw=False)

        self.redeliver(task, id="message", called_directly=False, delivery_info={})
        self.redeliver(task, id="message", retries=1, headers={"baton_firings": {f"{self.name} @firing": self.runs("occurrence")[0][0]}})
        self.assertEqual(self.runs("outcome", "message"), [("succeeded", None), ("failed", "Retry")])

    def test_a_redelivered_retry_runs_once(self) -> None:
        task = self.task(9, autoretry_for=(KeyError,))
        self.assertRaises(ConnectionError, self.redeliver, task)
        retry = {"retries": 1, "headers": {"baton_firings": {f"{self.name} @firing": self.calls[0]}}}
        self.assertRaises(ConnectionError, self.redeliver, task, **retry)
        self.assertEqual((self.redeliver(task, **retry).code, len(self.calls)), ("attempts_exhausted", 2))

    def test_beat_sends_an_interval_at_its_firings(self) -> None:
        from baton_client.celery import timetable
        from celery import schedules, signals

        timetable(self.app, 600)
        signals.beat_init.send(sender=None)
        now = datetime(2026, 1, 1, 0, 12, tzinfo=timezone.utc)
        for period, minutes_ago, expected in ((600, 1, (False, 480)), (600, 3, (True, 480)), (300, 3, (False, 120))):
            interval = schedules.schedule(period, nowfun=lambda: now, app=self.app)
            self.assertEqual(interval.is_due(now - timedelta(minutes=minutes_ago)), expected)

    def test_a_schedule_becomes_a_timetable_or_is_refused(self):
        from baton_client.celery import timetable
        from celery.schedules import crontab

        self.app.conf.timezone = "Asia/Tokyo"
        for schedule, cron in ((crontab(minute="*/90"), "0 * * * *"), (crontab(minute=5, hour="22-2", day_of_week="fri-sun"), "5 0-2,22-23 * * 0,5-6")):
            self.assertEqual(timetable(self.app, schedule), {"cron": cron, "timezone": "Asia/Tokyo"})
        self.assertEqual(timetable(self.app, 90.0), {"every": timedelta(seconds=90)})
        for schedule in (crontab(day_of_month=13, day_of_week="fri"), crontab(nowfun=datetime.now), 0.5, timedelta(days=400)):
            self.assertRaises(baton_client.InvalidArgument, timetable, self.app, schedule)


if __name__ == "__main__":
    unittest.main()
