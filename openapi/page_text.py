"""Plain text and JSON as HTML, and a request as a line for a shell. Nothing gets into the page but through `escape`."""

import html
import json

BASE = "http://127.0.0.1:7420"  # server/web/assets/docs.js replaces it with the address of the page


def escape(text):
    return html.escape(str(text), quote=True)


def json_text(value):
    """Short objects on one line, as the file has them."""
    flat = json.dumps(value, ensure_ascii=False)
    return flat if len(flat) <= 80 else json.dumps(value, ensure_ascii=False, indent=2)


def block(text, language=""):
    attribute = f' class="language-{escape(language)}"' if language else ""
    return f"<pre><code{attribute}>{escape(text)}</code></pre>"


def table(heads, lines):
    """The headings and cells are HTML. The first cell of a line names its row."""
    head = "".join(f'<th scope="col">{text}</th>' for text in heads)
    body = "".join(f'<tr><th scope="row">{first}</th>{"".join(f"<td>{cell}</td>" for cell in cells)}</tr>\n' for first, *cells in lines)
    return f"<table>\n<thead><tr>{head}</tr></thead>\n<tbody>\n{body}</tbody>\n</table>"


def quoted(text):
    return "'" + text.replace("'", "'\\''") + "'"


def path_of(operation):
    """With the file's examples for the names in the path, and for the query parameters: a GET shows only those that it needs."""
    path = operation.path
    for parameter in operation.path_parameters:
        path = path.replace(f"{{{parameter['name']}}}", str(parameter["example"]))
    query = [f"{name}={parameter['example']}" for name, parameter in operation.query.items()
             if parameter.get("required") or "Required when" in parameter["description"]]  # fmt: skip
    return path + ("?" + "&".join(query) if query else "")


def command(operation):
    """A command that can be pasted into a shell. The URL is always quoted, because it may get an IPv6 address or a proxy's path."""
    kinds = {kind for response in operation.responses.values() for kind in response.content}
    options = ["-N"] * ("text/event-stream" in kinds) + ["-fo baton.backup"] * ("application/octet-stream" in kinds)
    if operation.method not in ("GET", "POST"):
        options.append(f"-X {operation.method}")
    options += [f"-H {quoted(name + ': ' + str(header['example']))}" for name, header in operation.headers.items() if header.get("required")]
    line = " ".join(["curl", *options, quoted(BASE + path_of(operation))])
    if operation.examples:
        line += f" \\\n  -d {quoted(json.dumps(operation.examples[0], ensure_ascii=False))}"
    return line
