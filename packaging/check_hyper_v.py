"""Test hvgui on this computer's real Hyper-V, with one tiny VM that it creates and removes. Requires only Python 3.15.

python packaging/check_hyper_v.py [--folder FOLDER] [--report FILE] [--yes]

This is Help > Test this computer, without the window. It asks first. Then it creates a VM without a network in a new
folder. It rehearses each of hvgui's steps on that VM, carries it out, and compares the result with the rehearsal. It
changes no other VM and no setting of the host, and refuses a node of a cluster. Its folder and its VMs are removed,
also after a failure or Ctrl+C. The report has no names, so that you can send it.

Run it as a member of Hyper-V Administrators, or as an administrator. Packages are installed as by bootstrap.py. The
exit code is 0 if all results agree, 1 if one doesn't or something was left behind, and 2 if nothing was tried.
"""

from __future__ import annotations  # noqa: TID251  an old Python has to get as far as its refusal

import importlib.util
import signal
import subprocess
import sys
from pathlib import Path

from bootstrap import exit_unless_supported


def main(arguments: list[str]) -> int:
    """Run the check in a Python that has hvgui."""
    if importlib.util.find_spec("hvgui") is not None:
        from hvgui.real_cluster.steps.self_test.command import run_command  # noqa: PLC0415  needs hvgui

        return run_command(arguments, __doc__)
    exit_unless_supported()
    from dev_setup.commands import prepare  # noqa: PLC0415  an old Python can't parse it
    from dev_setup.console import SetupError  # noqa: PLC0415

    try:
        environment = prepare("", with_libraries=False)
    except SetupError as error:
        print(error, file=sys.stderr)
        return 2
    if Path(sys.prefix).resolve() == environment.folder.resolve():
        print(f"hvgui is missing in {environment.folder}. Delete that folder, and run this again.", file=sys.stderr)
        return 2
    # The check gets Ctrl+C too, and cleans up. Interrupted here, Python would kill it.
    signal.signal(signal.SIGINT, lambda *_: None)
    return subprocess.call([str(environment.python), __file__, *arguments])


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
