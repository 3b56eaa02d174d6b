#!/usr/bin/env python3
"""Writes the first inputs of every target to tests/fuzz/corpus, from the golden files and by hand. Others there stay.

Run it again when a format has changed: what it writes is what the code takes.
"""

import pathlib
import struct

HERE = pathlib.Path(__file__).resolve().parent
GOLDEN = HERE.parent / "unit/server/codec/golden"
KINDS = """hello proof founding_question founding_answer request_vote request_vote_result append_entries append_entries_result
    install_snapshot timeout_now operations outcomes read_index read_index_result snapshot_chunk snapshot_ack cancel
    watermark clock""".split()


def golden(name):
    return bytes.fromhex((GOLDEN / f"{name}.hex").read_text())


def frames():
    """{name: (kind, body)}"""
    found = {}
    for file in sorted(GOLDEN.glob("*.hex")):
        kinds = [kind for kind in KINDS if file.stem == kind or file.stem.startswith(f"{kind}_")]
        if kinds:
            found[file.stem] = (KINDS.index(max(kinds, key=len)) + 1, golden(file.stem))
    return found


def backup(data):
    """The same with zeros for checksums, and its chunks."""
    data, chunks, at = bytearray(data), [], 56
    data[48:56] = bytes(8)
    while at < len(data):
        length = struct.unpack_from("<I", data, at + 4)[0]
        data[at + 16 : at + 32] = bytes(16)
        if length:
            chunks.append(bytes(data[at + 32 : at + 32 + length]))
        at += 32 + length
    return bytes(data), chunks


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def hello(connection, founding=False, keyed=False):
    """Of n2 to n1, as tests/unit/server/peer/member.c has it: (kind, body)."""
    numbers = [(1, 1), (2, 2), (3, 1), (4, 2), (15, 1), (16, 2), (5, founding), (6, keyed), (17, 2)]
    texts = [(7, b"\xcc" * 16), (8, b"\2" * 16), (9, b"\x20" * 16), (10, bytes(32)), (12, b"n2"), (13, b"n1"), (18, b"n2:7002")]
    body = b"".join(varint(field << 3) + varint(int(value)) for field, value in numbers)
    body += b"".join(varint(field << 3 | 2) + varint(len(value)) + value for field, value in texts)
    return 1, body + varint(11 << 3 | 1) + struct.pack("<Q", connection)


def talk(how, *said):
    return bytes([how]) + b"".join(struct.pack("<BH", kind, len(body)) + body for kind, body in said)


def record(kind, segment, sequence, first_index, *entries):
    payload = b"".join(struct.pack("<QII", term, len(data), 1) + data for term, data in entries)
    acked = max(sequence - 2, 0)
    numbers = (0x4352544B, 1, kind, segment, sequence, acked, 0, first_index, len(entries), len(payload), 7, 0, 0)
    return struct.pack("<IHHQQQQQIIQQQ", *numbers) + payload


def segments():
    first = record(1, 1, 1, 1, (1, b"members"))
    more = record(1, 1, 2, 2, (1, b"a"), (1, b"bc"))
    return {
        "closed": first + more + record(3, 1, 3, 4),
        "next_segment": first + more + record(1, 2, 3, 4, (2, b"d")) + record(2, 2, 4, 5),
        "truncated": first + more + record(1, 1, 3, 2, (2, b"e")),
        "lost": first + record(1, 1, 3, 4, (1, b"f")) + record(1, 1, 5, 5, (1, b"g")),
    }


def corpora():
    known = frames()
    sealed = golden("backup")
    unsealed, chunks = backup(sealed)
    vote = known["request_vote"]
    digests = [f"{number:064x}" for number in range(3)]
    return {
        "request": {
            "acquire": b'POST /locks/a k1\n{"holder":"h","ttl_ms":60000,"estimated_duration_ms":5,"occurrence":'
            b'"2026-01-02T03:04:05Z","wait_ms":0,"metadata":{"a":[1,2.5,"\\u00e4"]}}',
            "renew": b'POST /locks/a/renew\n{"token":1,"ttl_ms":5}',
            "release": b"DELETE /locks/a?token=1&outcome=succeeded\n",
            "batch": b'POST /renew\n{"locks":[{"schedule_id":"a","token":1},{"schedule_id":"b","token":2,"ttl_ms":5}]}',
            "revoke": b'POST /locks/a/revoke\n{"reason":"r","actor":"kim","token":7,"force":true}',
            "policy": b'PUT /schedules/a\n{"estimated_duration_ms":1,"safety_margin_ms":2,"max_ttl_ms":9,"min_hold_ms":4,'
            b'"slots":5,"max_attempts":6,"description":null,"group":"db","expected_every_ms":7}',
            "group": b'PUT /groups/a\n{"slots":10000}',
            "freeze": b'PUT /freezes/a-*\n{"reason":"r","actor":"kim","ttl_ms":31536000000}',
            "member": b'POST /cluster/members\n{"name":"n4","incarnation":"00112233445566778899aabbccddeeff","http":"h:1",'
            b'"raft":"h:2"}',
            "list": b"GET /locks?prefix=a&holder=kim&limit=10&after=a!7&consistency=stale\n",
            "events": b"GET /events?schedule=a&renewals=true 1-2-3\n",
            "heartbeat": b'POST /heartbeats\n{"host":"h","agent":"main","version":"1.0","forget_after_ms":1000,'
            b'"jobs":["b","a.2","a.1","b"],"cannot_start":[{"id":"a.1","message":"no\\nfile"},{"id":"b","message":"m"}]}',
            "heartbeat_short": b'POST /heartbeats\n{"host":"h","agent":"main","revision":"0123456789abcdef","stopping":true}',
            "hosts": b"GET /hosts?state=up,agent_down&prefix=a&after=h&limit=10&changed_since=2026-01-02T03:04:05.678Z\n",
            "host_rm": b"DELETE /hosts/ns%2Fpod\n",
            "drain": b'PUT /hosts/h/drain\n{"reason":"r","actor":"kim","ttl_ms":60000}',
            "constraints": b'POST /locks/j@h\n{"holder":"h","decline":"skipped","message":"m","reruns":true,"constraints":'
                           b'{"job":"j","parallel":"all","pause_ms":1,"on_error":"stop","group":"g","after":["a","b"]}}',
            "rerun": b'POST /schedules/j/trigger\n{"force":true,"rerun_of":"2026-03-01T02:00:00Z"}',
            "stages": b'POST /locks/j@h\n{"holder":"h","stage":2,"constraints":'
                      b'{"job":"j","parallel":"25%","max_failures":"10%","stage":"reported","reboots":true}}',
            "phase": b'POST /locks/j@h/renew\n{"token":1,"phase":"rebooting"}',
            "remaining": b'POST /schedules/j/trigger\n{"remaining":true}',
            "resume": b"DELETE /schedules/j/halt?holder=h\n",
            "stop": b"POST /schedules/j/stop\n",
            "undrain": b"DELETE /hosts/h/drain\n",
            "notifier": b"PUT /notifiers/a\n{}",
            "notifier_state": b'PUT /notifiers/a\n{"token":1,"state":"\\u00e4"}',
            "timetable": b'PUT /schedules/a/timetable\n{"every_ms":60000,"timezone":"UTC","holder":"h","replace":false,'
            b'"estimated_duration_ms":5,"description":"d","source":"f:1"}',
            "withdrawal": b"DELETE /schedules/a/timetable?holder=h&agent=main\n",
        },
        "form": {
            "acquire": b"holder=db%2B1&ttl=1h30m&estimate=10m&wait=0&occurrence=2027-03-01+03:00:00+%2B0100",
            "cron": b"ttl=1h&cron=0 3+*%20* mon-fri&timezone=Europe/Berlin&window=2h&attempts=3",
            "every": b"ttl=1h&every=2w from 2027-01-03 01:00&release=no\n",
            "renew": b"token=1&ttl=90s",
        },
        "batch": {name: body for name, (kind, body) in known.items() if KINDS[kind - 1] == "operations"},
        "entry": {name: golden(name) for name in ("entry", "entry_newer", "entry_firings", "entry_rolling", "entry_rounds",
                                                  "entry_sides")},
        "segment": segments(),
        "snapshot": {"groups": b"".join(struct.pack("<H", len(chunk)) + chunk for chunk in chunks), "rolling": golden("chunks_rolling"),
                     "rounds": golden("chunks_rounds"), "sides": golden("chunks_sides")},
        "backup": {"sealed": sealed, "unsealed": unsealed},
        "frame": {name: bytes([kind]) + body for name, (kind, body) in known.items()},
        "handshake": {
            "accepted": talk(0, hello(1), vote, known["append_entries"], known["operations"]),
            "keyed": talk(1, hello(1, keyed=True), known["proof"], vote),
            "dialled": talk(2, hello(1)),
            "dialled_keyed": talk(3, hello(1, keyed=True), known["proof"]),
            "founding": talk(4, hello(1, founding=True), known["founding_question"]),
            "asked": talk(6, hello(1, founding=True), known["founding_answer_list"]),
            "garbage": talk(0, (0, b"GET / HTTP/1.1\r\n")),
        },
        "joined": {
            "accepted": b'\x00\xca{"id":4,"cluster_id":"00112233445566778899aabbccddeeff"}',
            "refused": b'\x01\x99{"code":"name_in_use","detail":"n1 is a member"}',
        },
        "tokens": {
            "roles": f"# NAME ROLE PREFIXES [HOLDER] SHA-256\nops admin * {digests[0]}\nweb-1 lock web.*,cache.* web-1 "
            f"{digests[1]}\n\nsee read\t* {digests[2]}\n".encode(),
        },
        "output": {
            "meter": b"\xff\x00error\n\r  1%\r 50%\r100%\r\n\x1b[31mfailed\x1b[0m\x1b[K\n",
            "cursor": b"\xff\x02a 1%\nb 1%\n\x1b[2Aa 2%\x1b[1B\x1b7bar\x1b8\x1b[2K\x1b[1G\x1b[3Dend",
            "spinner": b"\xff\x04trying ZqJwKuVyTm\b\b| \b\b/ \nZqJwx\bKuVy\x1b[1mTm",
            "secrets": b"\x40\x06TOKEN='a b' {\"password\": \"c\\\" d\"} Bearer e pg://u:p@h/ KeyError: f",
            "characters": b"\x10\x08a\x00b\xff\x1b]0;t\x07\xc2\x9b\t\xe2\x97\x90\b\xc3\xa4\xe2\x80",
            "wrap": b"\xff\xff0123456789ZqJwKuVyTm\b\b\b|\n\x1b[999Aup\x1b[999B",
        },
        "environment": {
            "systemd": b"# comment\n; comment\nA=1\n B = two words \nC='x\ny' \"\\$z\\n\"\nE=a\\\nb\nA=\n",
            "shell": b"export A='$x'\nexport B=\"$A\"\nexport C=`id`\nexport D=1 E=~;\nF=$(id)\nexport F\n",
            "dotenv": b"A=1 # comment\nB=\"${A}/x\"\nC=$A:$PATH\nE: 1\n",
            "windows": b"\xef\xbb\xbfA=a\\\r\nb\r\nB=\"c\"\r\n",
            "invalid": b"1A=1\n=\nBATON_A=1\nB=\"open\nC=1\\",
        },
        "cron": {
            "day": b"0 3 * * *",
            "hours": b"*/15 * * * *",
            "lists": b"5,35 1-5/2 1,15 jan-mar,dec mon-fri",
            "nickname": b"@weekly",
            "several": b"DST=cron 30 2 * * *; @daily;*/20 1-3 * * sun",
            "leap_day": b"30 2 29 2 *",
            "minutes": b"@every 1h30min from 1999-10-31T02:30:05",
            "weeks": b"@every 2w from 2026-03-01 02:30",
            "offsets": b"30 2 * mar,dec tue#2+2,friL+6,1#1-6",
        },
    }


def main():
    for target, inputs in corpora().items():
        folder = HERE / "corpus" / target
        folder.mkdir(parents=True, exist_ok=True)
        for name, data in inputs.items():
            (folder / name).write_bytes(data)


if __name__ == "__main__":
    main()
