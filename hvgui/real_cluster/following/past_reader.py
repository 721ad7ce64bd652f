"""The thread on which a session's recording is read, so that neither readings nor the window wait for the file."""

from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor

from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.step_records import StepRecord
from hvgui.lab.messages.errors import LabError
from hvgui.lab.messages.frames import RecordedSpan
from hvgui.real_cluster.following.past import RecordedPast
from hvgui.real_cluster.following.session_thread import submit_or_cancel
from hvgui.real_cluster.following.status_board import StatusBoard


class PastReader:
    """Answers questions about the recording in the order in which they are asked. Any thread may ask."""

    def __init__(self, board: StatusBoard) -> None:
        self.recorded: RecordedPast | None = None
        """Set once by the session's thread if there is a recording. Only use it through `ask`."""
        self._board = board
        self._thread = ThreadPoolExecutor(1, thread_name_prefix="hvgui-recording")

    def ask[T](self, question: Callable[[RecordedPast], T]) -> Future[T]:
        """Run a function on this thread. The future may hold a LabError."""

        def answer() -> T:
            if self.recorded is None:
                name = self._board.status.cluster
                raise LabError(f"The past of {name} isn't available because it isn't being recorded.")
            try:
                return question(self.recorded)
            except (RecordingError, InventoryError) as error:
                raise LabError(str(error)) from None

        return submit_or_cancel(self._thread, answer)

    def span(self, from_ns: int, to_ns: int) -> Future[RecordedSpan]:
        """Return the gaps and events between two moments. The future may hold a LabError."""
        return self.ask(lambda past: past.span(from_ns, to_ns))

    def steps(self) -> list[StepRecord]:
        """Wait for the records of all steps. Raises LabError."""
        if self.recorded is None:
            return []
        return self.ask(lambda past: past.recording.steps()).result()

    def close(self) -> None:
        """Answer the questions that are waiting, close the recording, and end the thread."""
        self.ask(RecordedPast.close)
        self._thread.shutdown()
