"""`python -m hvgui`: the same entry point as the `hvgui` command."""

import sys

from hvgui.cli import main

if __name__ == "__main__":
    sys.exit(main())
