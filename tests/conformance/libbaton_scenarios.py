"""What libbaton does as its caller says, and the language packages decide themselves."""

import re

from call import Driver
from fixtures import runs, shared_node, url
from harness import check, equal, unique


def test_the_callers_message_is_recorded(driver: Driver) -> None:
    node, name = shared_node(), unique("job")
    message = "full: 9% & a+b? " + "€" * 400
    call = driver.start(url(node), name)
    call.send(do="fail", message=message)
    call.ends("failed", message=message)
    (run,) = runs(node, name)
    equal(run["outcome"], "failed", "the outcome")
    check(re.search(r"full: 9% & a\+b\? €{300,}(…|\.\.\.)?$", run["message"]), f"the message: {run}")
