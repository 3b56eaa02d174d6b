"""Run each firing of a scheduled function on one host, using the baton lock service. Start with `Client.lock`."""

from ._client import Client
from ._errors import AccessDenied, BatonError, EndpointError, InvalidArgument, LockLost, Skip, Skipped, Unavailable, UntrustedCertificate
from ._guard import Guard, current
from ._lock import Lock
from ._request import EachHost, escape

__all__ = [
    "AccessDenied",
    "BatonError",
    "Client",
    "EachHost",
    "EndpointError",
    "Guard",
    "InvalidArgument",
    "Lock",
    "LockLost",
    "Skip",
    "Skipped",
    "Unavailable",
    "UntrustedCertificate",
    "current",
    "escape",
]
