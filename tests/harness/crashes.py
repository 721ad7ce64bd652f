"""A test that ends its process, by a crash or by hanging, fails once, and the rest of its file still runs."""

import pytest
from xdist.remote import Producer
from xdist.scheduler import LoadFileScheduling
from xdist.workermanage import WorkerController


class _WithoutRepeats(LoadFileScheduling):
    """xdist would give the same test to each new process, until it has lost a dozen and ends the run."""

    def remove_node(self, node: WorkerController) -> str | None:
        for is_done_by_test in self.assigned_work[node].values():
            for test, is_done in is_done_by_test.items():
                if not is_done:
                    is_done_by_test[test] = True
                    super().remove_node(node)
                    return test
        return super().remove_node(node)


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_make_scheduler(config: pytest.Config, log: Producer) -> LoadFileScheduling | None:
    """Replace the scheduler that the test command uses."""
    return _WithoutRepeats(config, log) if config.option.dist == "loadfile" else None
