# Types for baton.py. Type checkers ignore the annotations of an installed module that is not in a package.
from baton_client import *  # noqa: F403
