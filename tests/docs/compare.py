"""What a command printed against what the page says. In both, before they are compared,

- a date that the command took from the clock (it lies at most two days back, or ahead) is any date. An earlier one must be the page's, so
  examples use past dates for what is fixed;
- a duration is any duration, a version of baton any version, and a long random text (a key, a secret, an id) any other;
- a field that depends on the moment (NUMBERS) has any number;
- who wins is chance: the leader among nodes n1, n2, …, and with it roles, terms, lags and the members' order, and a race among hosts web-1, web-2, …;
- this machine may be so busy that a node stands still, and says so;
- white space doesn't count: long lines may be wrapped, and columns have the width that they need.

`…` on the page stands for anything, also for nothing.
"""

import datetime
import re

NUMBERS = r"remaining_ms|duration_(p\d\d_)?ms|uptime_ms|term|last_term|index|[a-z]+_index|Content-Length"

DATE = re.compile(r"(\d{4}-\d\d-\d\d)([T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:\d\d)?)?")
RECENT = (datetime.date.today() - datetime.timedelta(days=2)).isoformat()

VOLATILE = [
    (r"\w{3}, \d\d \w{3} \d{4} \d\d:\d\d:\d\d GMT", "<instant>"),
    (r"\b(\d+(\.\d+)? ?(ms|s|m|h|d))+\b", "<duration>"),
    (r"(?<![\d.])\d+\.\d+\.\d+(?![\d.])", "<version>"),
    (r"[0-9A-Za-z+/_-]{40,}=*|\b[0-9a-f]{16,}\b|\b\d+-\d+-\d+\b", "<random>"),
    (rf'\b({NUMBERS})"?: *(\d+|null)', r"\1<number>"),
    (r'(?i)(leader"?:?\s*"?)(n\d\b|127\.0\.0\.1:\d+)', r"\1<leader>"),
    (r"(?s)cluster \S+: degraded\s+stalled_loop: .*?Next: baton cluster|; cluster (ok|degraded)", ""),
    (r'(?s)"?stalled_loop: .*?CPU starvation\."?|\bREASONS\b|\s+-$', ""),
    (r'\b(leader|follower) +(ok|degraded) +\d+ +\d+|\bterm +\d+|\bmembers( +n\d)+|"status":"(ok|degraded)"', "<member>"),
    (r"--seen \d+", "--seen <token>"),
    (r"\bweb-\d\b", "<racer>"),
    (r"\s+", ""),
]

WIDTH = 120


def fixed_date(found: re.Match[str]) -> str:
    """As one word, so that no pattern of VOLATILE matches a part of it."""
    return "<date:" + re.sub(r"\W", "_", found[0].replace("+", "plus")) + ">"


def printed_date(found: re.Match[str]) -> str:
    return "<now>" if found[1] >= RECENT else fixed_date(found)


def normal(text):
    for pattern, name in VOLATILE:
        text = re.sub(pattern, name, text, flags=re.MULTILINE)
    return text


def agrees(printed: str, page: str):
    parts = [re.escape(normal(DATE.sub(fixed_date, part))) for part in page.split("…")]
    pattern = re.sub(r"<date:[^>]*>", r"(?:\g<0>|<now>)", ".*".join(parts))
    return re.fullmatch(pattern, normal(DATE.sub(printed_date, printed)), re.DOTALL) is not None


def as_written(printed: str):
    """Lines for a page: JSON, which has no lines of its own, is wrapped behind commas."""
    lines = []
    for line in printed.rstrip("\n").split("\n") if printed else []:
        line = line.rstrip()
        while len(line) > WIDTH and line.lstrip()[:1] in ("{", '"'):
            ends = [found.end() - 1 for found in re.finditer(r',["{]', line)]
            cut = max((end for end in ends if end <= WIDTH), default=min(ends, default=len(line)))
            lines.append(line[:cut])
            line = " " + line[cut:]
        if line.strip() or not lines or lines[-1].strip():
            lines.append(line)
    return lines
