"""The files that a node hands out to browsers: with which headers, and to whom. tests/web uses them in a real browser."""

import base64
import hashlib
import re

import marks
from harness import check, equal, shared_cluster
from test_contract import problem

MARKS = (marks.quick,)
PAGES = ("/", "/docs")
HEADERS = {
    "x-content-type-options": "nosniff",
    "referrer-policy": "no-referrer",
    "cache-control": "no-cache",
}


def test_pages_come_with_all_that_they_name():
    for node in shared_cluster().nodes:
        for page in PAGES:
            answer = node.request("GET", page)
            equal((answer.status, answer.headers["content-type"]), (200, "text/html; charset=utf-8"), page)
            names = re.findall(r'(?:src|href)="(assets/[^"]*)"', answer.body.decode())
            check(names, f"{page} names files")
            for name in names:
                equal(node.request("GET", f"/{name}").status, 200, name)


def test_pages_are_kept_to_themselves():
    node = shared_cluster().nodes[0]
    (script,) = re.findall(rb"<script>(.*?)</script>", node.request("GET", "/").body)
    digest = base64.b64encode(hashlib.sha256(script).digest()).decode()
    for path in (*PAGES, "/assets/style.css", "/openapi.yaml"):
        headers = node.request("GET", path).headers
        equal({name: headers[name] for name in HEADERS}, HEADERS, path)
        rules = dict(rule.split(" ", 1) for rule in headers["content-security-policy"].split("; "))
        equal(rules.pop("default-src"), "'none'", "what isn't named")
        equal(rules.pop("script-src"), f"'self' 'sha256-{digest}'", "scripts")
        equal(set(rules.values()), {"'self'", "'none'"}, "what is")
        equal(rules["frame-ancestors"], "'none'", "frames")


def test_a_file_that_is_not_there():
    node = shared_cluster().nodes[0]
    problem(node.request("GET", "/assets/nothing.js"), 404, "not_found")
    problem(node.request("GET", "/assets/..%2f"), 400, "invalid_name")


def test_links_of_other_sites_lead_to_pages_and_to_nothing_else():
    node = shared_cluster().nodes[0]
    link = {"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Mode": "navigate", "User-Agent": "Mozilla/5.0"}
    for page in (*PAGES, "/openapi.yaml"):
        equal(node.request("GET", page, headers=link).status, 200, f"a link to {page}")
        problem(node.request("GET", page, headers={**link, "Sec-Fetch-Mode": "no-cors"}), 403, "forbidden")
        problem(node.request("GET", page, headers={**link, "Host": "evil.example"}), 403, "forbidden")
    problem(node.request("GET", "/locks", headers=link), 403, "forbidden")


def test_assets_load_despite_a_proxy_but_not_across_sites():
    node = shared_cluster().nodes[0]
    proxied = {"Origin": "http://127.0.0.1:8080", "User-Agent": "Mozilla/5.0"}
    equal(node.request("GET", "/assets/main.js", headers=proxied).status, 200, "an Origin that differs from Host")
    for foreign in ({"Sec-Fetch-Site": "cross-site"}, {"Host": "evil.example"}):
        problem(node.request("GET", "/assets/main.js", headers={**proxied, **foreign}), 403, "forbidden")
