"""A virtual screen with a window manager, for testing a program with the mouse, the keyboard and screenshots."""

import contextlib
import os
import shutil
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

X_SOCKETS = Path("/tmp/.X11-unix")  # noqa: S108  where every X server has its sockets
_TOOLS = ("Xvfb", "openbox", "xdotool", "scrot")
_TIMEOUT_SECONDS = 60.0
_LOOK_SECONDS = 0.1


class ScreenError(Exception):
    """Raised if something expected isn't on the screen. The message says what."""


class Window:
    """A program's windows."""

    def __init__(self, screen: Screen, process: subprocess.Popen[bytes]) -> None:
        self._screen, self._process = screen, process
        self._id = ""

    def wait_for_title(self, part: str) -> None:
        """Wait until a window with this text in its title is visible. Raises ScreenError."""
        self._id = self._wait_for_window(part)

    def wait_for_other(self, part: str) -> None:
        """Wait until another window of the program, a dialog, is visible. Raises ScreenError."""
        self._wait_for_window(part)

    def fill(self) -> None:
        """Resize the window to fill the screen, whatever size it prefers."""
        self._screen.tool("windowmove", self._id, "0", "0")
        self._screen.tool("windowsize", "--sync", self._id, *map(str, self._screen.size))

    def _wait_for_window(self, part: str) -> str:
        def condition() -> str:
            if self._process.poll() is not None:
                raise ScreenError(f"the program ended with {self._process.returncode} before '{part}' was seen.")
            return self._screen.tool("search", "--onlyvisible", "--name", part, check=False)

        return self._screen.wait(_TIMEOUT_SECONDS, condition, f"no window '{part}'").splitlines()[0]


class Screen:
    """One virtual screen."""

    def __init__(self, number: int, size: tuple[int, int]) -> None:
        self.display = f":{number}"
        self.size = size
        self._env = os.environ | {"DISPLAY": self.display}

    def tool(self, *arguments: str, check: bool = True) -> str:
        """Run xdotool and return its output."""
        done = subprocess.run(["xdotool", *arguments], env=self._env, check=False, capture_output=True, text=True)
        if check and done.returncode != 0:
            raise ScreenError(f"xdotool {arguments[0]}: {done.stderr.strip()}")
        return done.stdout.strip()

    def click(self, across: int, down: int, button: int = 1) -> None:
        """Move the mouse to a position, then click."""
        self.tool("mousemove", "--sync", str(across), str(down))
        self.tool("click", str(button))

    def keys(self, *names: str) -> None:
        """Press the keys one after the other."""
        self.tool("key", "--delay", "150", *names)

    def type(self, text: str) -> None:
        """Type a text character by character."""
        self.tool("type", "--delay", "80", text)

    def wait(self, seconds: float, condition: Callable[[], object], otherwise: str = "timed out") -> str:
        """Wait until `condition` returns a value, and return it as text. Raises ScreenError after `seconds`."""
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            seen = condition()
            if seen:
                return str(seen)
            time.sleep(_LOOK_SECONDS)
        raise ScreenError(f"{otherwise} within {seconds:.0f} s.")

    def settle(self) -> None:
        """Wait until two screenshots taken half a second apart are the same, for at most five seconds."""
        deadline, before = time.monotonic() + 5, b""
        while time.monotonic() < deadline:
            seen = subprocess.run(
                ["scrot", "-o", "/dev/stdout"], env=self._env, check=False, capture_output=True
            ).stdout
            if seen and seen == before:
                return
            before = seen
            time.sleep(0.5)

    def picture(self, path: Path) -> None:
        """Take a screenshot."""
        subprocess.run(["scrot", "-o", str(path)], env=self._env, check=True)

    @contextlib.contextmanager
    def program(self, command: Sequence[str]) -> Iterator[Window]:
        """Run a program on the screen. When asked to quit, it has to do so within 30 seconds."""
        process = subprocess.Popen(command, env=self._env)
        try:
            yield Window(self, process)
        finally:
            process.terminate()
            try:
                process.wait(30)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()


@contextlib.contextmanager
def virtual_screen(size: tuple[int, int]) -> Iterator[Screen]:
    """Provide a virtual screen of the given size in pixels. Raises ScreenError if a required tool is missing."""
    missing = [tool for tool in _TOOLS if shutil.which(tool) is None]
    if missing:
        raise ScreenError(f"{', '.join(missing)} is missing; on Debian: apt install xvfb openbox xdotool scrot.")
    reading, writing = os.pipe()
    across, down = size
    command = ["Xvfb", "-displayfd", str(writing), "-screen", "0", f"{across}x{down}x24", "-ac", "-nolisten", "tcp"]
    server = subprocess.Popen(command, pass_fds=[writing], stderr=subprocess.DEVNULL)
    os.close(writing)
    try:
        with os.fdopen(reading) as pipe:
            screen = Screen(int(pipe.readline()), size)
        manager = subprocess.Popen(["openbox"], env=os.environ | {"DISPLAY": screen.display}, stderr=subprocess.DEVNULL)
        try:
            yield screen
        finally:
            manager.terminate()
            manager.wait()
    finally:
        server.terminate()
        server.wait()
