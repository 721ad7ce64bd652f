"""Installs missing system packages with apt. On other systems, it tells the user what to install."""

import importlib.util
import os
import shutil
import sys
from pathlib import Path

from dev_setup.console import SetupError, format_command, is_interactive, print_status, run_with_progress
from dev_setup.libraries import Library, missing

_APT_LISTS = Path("/var/lib/apt/lists")
_UPDATE_STAGES = {"Get:": "Reading the package lists"}
_INSTALL_STAGES = {"Get:": "Downloading the packages", "Setting up": "Setting them up"}


def install_missing(libraries: tuple[Library, ...], log_folder: Path, *, venv: bool) -> None:
    """Install the missing libraries and, with `venv`, Python's venv package if it is missing.

    Does nothing, and needs no privileges, if nothing is missing. Raises SetupError if it can't install.
    """
    lacking = missing(libraries)
    # Debian splits ensurepip off into a package of its own.
    venv_package = None
    if venv and not _has_venv():
        venv_package = f"python3.{sys.version_info.minor}-venv"
    if not lacking and venv_package is None:
        return
    if shutil.which("apt-get") is None:
        raise SetupError(_manual_instructions(lacking, venv_package))
    packages = _package_list({library.debian for library in lacking}, venv_package)
    _apt_install(packages, log_folder)
    still_missing = missing(libraries)
    if still_missing:
        files = ", ".join(library.file for library in still_missing)
        raise SetupError(f"apt installed {', '.join(packages)}, but {files} can't be loaded. See {log_folder}.")


def _package_list(packages: set[str], venv_package: str | None) -> list[str]:
    if venv_package:
        return sorted(packages | {venv_package})
    return sorted(packages)


def _has_venv() -> bool:
    return all(importlib.util.find_spec(name) is not None for name in ("ensurepip", "venv"))


def _apt_install(packages: list[str], log_folder: Path) -> None:
    install = ["apt-get", "install", "-y", "--no-install-recommends", *packages]
    sudo = _sudo_prefix(install)
    print_status(f"Installing with apt: {' '.join(packages)}")
    # Progress and errors are recognized by their English prefixes.
    env = os.environ | {"DEBIAN_FRONTEND": "noninteractive", "LC_ALL": "C.UTF-8"}
    if not any(_APT_LISTS.glob("*_Packages*")):
        run_with_progress([*sudo, "apt-get", "update"], _UPDATE_STAGES, log_folder / "apt-update.log", env)
    problem = run_with_progress([*sudo, *install], _INSTALL_STAGES, log_folder / "apt-install.log", env)
    if problem is not None:  # the lists may be older than the archive
        run_with_progress([*sudo, "apt-get", "update"], _UPDATE_STAGES, log_folder / "apt-update.log", env)
        problem = run_with_progress([*sudo, *install], _INSTALL_STAGES, log_folder / "apt-install.log", env)
    if problem is not None:
        command = format_command([*sudo, *install])
        raise SetupError(
            f"apt couldn't install {' '.join(packages)} ({problem}). Make sure that the network and apt's "
            f"sources work, try '{command}' yourself, then run this again."
        )


def _sudo_prefix(install: list[str]) -> list[str]:
    """Return the prefix that gives apt-get the privileges to install: nothing for root, otherwise sudo."""
    if os.name != "posix" or os.geteuid() == 0:
        return []
    if shutil.which("sudo") is None:
        raise SetupError(
            f"System packages are missing, and installing them requires root: '{format_command(install)}'. "
            "Run that as root, then run this again."
        )
    # If no password can be typed, sudo must not wait for one.
    return ["sudo"] if is_interactive() else ["sudo", "-n"]


def _manual_instructions(lacking: list[Library], venv_package: str | None) -> str:
    needed = [library.file for library in lacking]
    if venv_package:
        needed.append("Python's venv and ensurepip modules")
    sentence = f"This system is missing {', '.join(needed)}."
    if shutil.which("dnf"):
        packages = _package_list({library.fedora for library in lacking}, "python3-pip" if venv_package else None)
        return f"{sentence} Install them with 'sudo dnf install {' '.join(packages)}', then run this again."
    if shutil.which("pacman"):
        packages = _package_list({library.arch for library in lacking}, "python" if venv_package else None)
        return f"{sentence} Install them with 'sudo pacman -S {' '.join(packages)}', then run this again."
    return f"{sentence} Install the packages of your system that contain them, then run this again."
