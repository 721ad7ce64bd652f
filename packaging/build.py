"""Build the frozen program and its installation packages. Requires only Python 3.15.

python3 packaging/build.py TARGET ...    deb, run, appimage, windows, zip, macos, wheel, frozen, or all
python3 packaging/build.py --list        list the targets, and why some can't be built on this machine

The packages go to dist/, each with a SHA-256 file next to it. Intermediate files go to build/. The program is frozen in
a separate environment (build/freeze-environment), which has only the packages of packaging/constraints.txt and
packaging/freeze-requirements.txt. The exit code is 0 if everything was built, 1 if a build failed, and 2 if a target
can't be built on this machine.
"""

from __future__ import annotations  # noqa: TID251  an old Python has to get as far as its refusal

import sys

from bootstrap import exit_unless_supported

if __name__ == "__main__":
    exit_unless_supported()
    from installers.commands import main  # An old Python can't parse it.

    sys.exit(main(sys.argv[1:], __doc__))
