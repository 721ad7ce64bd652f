"""The list behind What was checked."""

from hvgui.requests.conditions.checked import CheckedCondition, ConditionState, checked_detail
from hvgui.requests.conditions.memory import DYNAMIC_MEMORY


def test_shared_reason_is_told_once_and_only_what_passed_is_stated():
    passed, *unread = DYNAMIC_MEMORY.conditions[:4]
    conditions = [CheckedCondition(passed, ConditionState.PASSED)]
    conditions += [CheckedCondition(condition, ConditionState.UNKNOWN, "N1 wasn't read.") for condition in unread]
    assert checked_detail(conditions).lines == (
        "N1 wasn't read. That leaves unknown",
        "Whether the minimum, startup and maximum are valid, and multiples of 2 MB.",
        "Whether no assigned device or GPU partition needs static memory.",
        "Whether Hyper-V doesn't run in the guest.",
        "Passed",
        "The VM is off, or the change is allowed while it runs.",
    )
