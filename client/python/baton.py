"""Makes `baton` and `baton.X` other names for the modules `baton_client` and `baton_client.X`.

This is a single file, so it shares no path with a package such as django-baton. Such a package keeps the name: Python prefers it
within one directory, and this module gives way to it elsewhere.
"""

from __future__ import annotations

import importlib.util
import os
import sys
from collections.abc import Sequence
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from types import CodeType, ModuleType
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from baton_client import *  # noqa: F403


class _AliasLoader(SourceFileLoader):
    """Loads the module `self.name` under its own name, and registers the same object under the alias."""

    def exec_module(self, module: ModuleType) -> None:
        sys.modules[module.__name__] = importlib.import_module(self.name)

    def get_code(self, fullname: str) -> CodeType | None:
        """For `python -m`."""
        return super().get_code(self.name)


class _AliasFinder:
    def find_spec(self, fullname: str, path: Sequence[str] | None = None, target: ModuleType | None = None) -> ModuleSpec | None:
        package, _, submodule = fullname.partition(".")
        real = importlib.util.find_spec(f"baton_client.{submodule}") if package == "baton" and submodule else None
        if real is None or real.origin is None:
            return None
        return ModuleSpec(fullname, _AliasLoader(real.name, real.origin), origin=real.origin)


def _other_package() -> ModuleSpec | None:
    """A package named `baton` that this file hides, unless it is release 0.4.0 of this one."""
    specs = [PathFinder.find_spec("baton", [entry]) for entry in sys.path if isinstance(entry, str)]
    specs += [finder.find_spec("baton", None) for finder in sys.meta_path if hasattr(finder, "find_spec")]  # editable installs
    for spec in specs:
        if spec and spec.origin and spec.submodule_search_locations:
            if not os.path.exists(os.path.join(os.path.dirname(spec.origin), "_lease.py")):
                return spec
    return None


def _replace_this_module() -> None:
    other = _other_package()
    if other and other.loader:
        sys.modules["baton"] = importlib.util.module_from_spec(other)
        other.loader.exec_module(sys.modules["baton"])
    else:
        sys.modules["baton"] = importlib.import_module("baton_client")
        sys.meta_path.insert(0, _AliasFinder())  # before PathFinder, which would load a second copy


_replace_this_module()
