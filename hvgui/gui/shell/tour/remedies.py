"""What the tour offers to do about an obstacle. The user's consent is given to one of these."""

from dataclasses import dataclass
from enum import Enum, unique

from hvgui.gui.style.translate import tr


@unique
class Action(Enum):
    """What a remedy does, with the text of its button before translation."""

    WAIT = "Skip ahead"
    RESTORE_LINK = "Restore the link"
    RESUME_NODE = "Resume {subject}"
    START_SERVICE = "Start its Cluster service"
    POWER_ON = "Power on {subject}"
    SET_LINK_SPEED = "Set it to {subject}"
    EMPTY_NODE = "Shut them down"
    INSTALL_PROCESSOR = "Install the {subject}"
    CHANGE_BALANCING = "Change them"
    ENABLE_VOLUMES = "Enable them"
    ADD_LUN = "Add a LUN"
    SPEED_UP_SAN = "Make it faster"
    CREATE_LUN = "Create another LUN"
    START_VM = "Start {subject}"
    TURN_OFF_VM = "Turn off {subject}"
    SHUT_DOWN_VM = "Shut down {subject}"
    CHANGE_VM = "Change it"
    CREATE_VM = "Create {subject}"
    MOVE_VM = "Move it there"
    ALLOW_FAILOVER = "Allow one more"
    TURN_ON_COMPATIBILITY = "Shut it down and turn it on"
    TURN_OFF_COMPATIBILITY = "Shut it down and turn it off"
    RESTART_ON_NEWER_NODE = "Restart it that way"
    INSTALL_DRIVERS = "Install the drivers"
    REMOVE_DATA_DISK = "Remove it"
    ADD_DATA_DISK = "Add it again"
    REMOVE_PHYSICAL_DISK = "Remove that disk"


@dataclass(frozen=True)
class Remedy:
    """An action that may take several requests, such as a shutdown and then a change."""

    action: Action
    subject: str = ""
    """The VM, node or value that the consent is limited to."""

    @property
    def label(self) -> str:
        """The text of the button."""
        return tr(self.action.value, subject=self.subject)
