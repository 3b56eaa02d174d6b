"""What the exception that ends guarded code means for the run."""

from __future__ import annotations

import inspect
import signal
import traceback
from types import FrameType


def failure_of(error: BaseException | None) -> BaseException | None:
    """None for a success, which includes the code's own exit with 0."""
    return None if _exit_code(error) in (None, 0) and not is_interruption(error) else error


def is_interruption(error: BaseException | None) -> bool:
    """True for KeyboardInterrupt and CancelledError, among others. Celery turns SIGTERM into a SystemExit with a negative code."""
    if error is None or not _is_exit(error):
        return error is not None and not isinstance(error, Exception)
    code = _exit_code(error)
    frames = [frame for frame, _ in traceback.walk_tb(error.__traceback__)]
    return (isinstance(code, int) and code < -128) or any(map(_is_signal_handler, frames)) or _is_callback_of_a_loop(frames)


def _is_exit(error: BaseException) -> bool:
    """Click and Typer turn their Exit into a SystemExit only after the command has ended."""
    return isinstance(error, SystemExit) or (type(error).__name__ == "Exit" and hasattr(error, "exit_code"))


def _exit_code(error: BaseException | None) -> object:
    if error is None:
        return None
    return getattr(error, "code" if isinstance(error, SystemExit) else "exit_code") if _is_exit(error) else 1


def _is_signal_handler(frame: FrameType) -> bool:
    """A handler gets the interrupted frame as an argument. If it has deleted its arguments, it is known only as the handler of SIGTERM."""
    if (frame.f_globals.get("__name__"), frame.f_code.co_name) == ("gevent.hub", "handle"):  # calls what gevent.signal_handler was given
        return True
    names, rest, _, values = inspect.getargvalues(frame)
    arguments = [values[name] for name in names if name in values]
    if rest and type(values.get(rest)) is tuple:
        arguments += values[rest]
    if any(type(argument) is FrameType for argument in arguments):
        return True
    return any(name not in values for name in names) and frame.f_code is getattr(signal.getsignal(signal.SIGTERM), "__code__", None)


def _is_callback_of_a_loop(frames: list[FrameType]) -> bool:
    """`loop.add_signal_handler` runs its handler as a plain callback, whereas the job's own code runs in a coroutine."""
    passes_a_loop = any(frame.f_globals.get("__package__") == "asyncio" for frame in frames)
    return passes_a_loop and not any(frame.f_code.co_flags & inspect.CO_COROUTINE for frame in frames)
