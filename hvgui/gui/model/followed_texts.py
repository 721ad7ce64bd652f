"""The texts of a lab that would be wrong on a followed cluster, and what the window says there instead.

An empty text leaves out what can't be measured, such as the clients of a VM.
"""

_SIMULATED = "Simulated with the last poll."
_REHEARSE = "Rehearse from here"

FOLLOWED_TEXTS = {
    # The past
    "You are viewing {moment}, and the past can't be changed. Return to the present (Esc), or create a "
    "branch from here.": "You are viewing {moment}. Return to the present (Esc), or select Rehearse from here.",
    "Shows the moment of the previous command, warning or error. The simulation is paused while you view it.": (
        "Shows the moment of the previous event. Polls go on while you view it."
    ),
    "Shows the moment of the next command, warning or error, or the present after the last one.": (
        "Shows the moment of the next event, or the present after the last one."
    ),
    "Go to command": "Go to event",
    "No commands yet": "No events yet",
    "and {count} more command": "and {count} more event",
    "and {count} more commands": "and {count} more events",
    "{count} command.": "{count} event.",
    "{count} commands.": "{count} events.",
    "Branch {name}.": "Recording of {name}.",
    "No data yet. Press Play to start the simulation.": "No measurements yet.",
    # An isolated node. Nobody knows what its VMs do, and it may have been isolated before the first reading of that.
    "{vm} keeps running, unmonitored.": "{vm} is unmonitored, so the cluster can't tell whether it runs.",
    "Isolated, {minutes}:{seconds} left": "Isolated, up to {minutes}:{seconds} left",
    "The cluster waits {span} for {names}, then fails over {vm}.": (
        "The cluster waits up to {span} for {names}, then fails over {vm}."
    ),
    "The cluster waits {span} for {names}, then fails over 1 VM.": (
        "The cluster waits up to {span} for {names}, then fails over 1 VM."
    ),
    "The cluster waits {span} for {names}, then fails over {count} VMs.": (
        "The cluster waits up to {span} for {names}, then fails over {count} VMs."
    ),
    "It failed too often within an hour, and can't join the cluster until {moment}.": (
        "It failed too often within an hour. Its quarantine ends by {moment}."
    ),
    # Answers
    "Simulated on a copy of the lab.": _SIMULATED,
    "Simulating on a copy of the lab...": "Simulating with the last poll...",
    "Simulating the night on a copy of the lab...": "Simulating the night with the last poll...",
    "Rehearsing {night} on a copy of the lab...": "Simulating {night}...",
    "Trying it on a copy of the lab...": "Trying it in a simulation...",
    "Trying the options on copies of the lab...": "Trying the options in simulations...",
    "It couldn't be tried on a copy of the lab.": "It couldn't be tried in a simulation.",
    "The option is tried on a copy, so the lab isn't changed. Capacity then lists it with the others.": (
        "The option is tried in a simulation, so the cluster isn't changed. Capacity then lists it with the others."
    ),
    "Shows alternatives side by side, such as live and quick migration. The lab isn't changed.": (
        "Shows alternatives side by side, such as live and quick migration. The cluster isn't changed."
    ),
    "The lab can't simulate that {case}": "hvgui can't simulate that {case}",
    "With the values that the lab assumes, {harm}.": "With the values that hvgui assumes, {harm}.",
    "Based on the state at {moment} on the lab's clock.": "Based on the state at {moment}.",
    "{count} at lab time {time}": "{count} at {time}",
    "Opens the last validation report of this lab in your browser.": (
        "Opens the last validation report of this cluster in your browser."
    ),
    "The lab's clock has passed {moment}. Plan again for the next window.": (
        "It's past {moment}. Plan again for the next window."
    ),
    "the lab is busy or was closed": "hvgui is busy or has disconnected",
    # What leads to a lab
    "Simulate in the lab": _REHEARSE,
    "{fix}": "Rehearse: {fix}",
    "Applies this option to the lab. One Undo takes it back.": (
        "Opens a lab of this moment in its own window, and applies this option there."
    ),
    "Lets this happen in the lab. You can undo it.": (
        "Opens a lab of this moment in its own window, and lets this happen there."
    ),
    "{advice} This changes the lab, and the night is planned again.": (
        "{advice} This opens a lab with the fix, in which you can plan again."
    ),
    "Planning doesn't change the lab.": "Nothing here changes the cluster.",
    "This changes only the lab, and you can undo it.": "This opens a lab of this moment, and changes only that.",
    "An unexpected error occurred in hvgui ({error}). Your lab hasn't been changed. For details, see Help > Problem "
    "report.": "An unexpected error occurred in hvgui ({error}). The cluster hasn't been changed. For details, see "
    "Help > Problem report.",
    "{now} will be closed. All changes are saved in its file.": "hvgui will close {now}. Its recording is kept.",
    "Open another lab": "Open a lab",
    "Select a link, a node or a network. Right-click to change it.": "Select a link, a node or a network.",
    "The link is down. Right-click to restore it.": "The link was down when it was last read.",
    # What a reading doesn't tell
    "Updating network switches": "Finishing",
    "No connection was lost.": "",
    "Its clients lose their connections.": "",
    "Clients lost their connections.": "",
    "No node is up.": "No node answers.",
    "Lab file": "Recording",
}
