"""The texts of a cluster that would be wrong on a standalone host, and what the window says there instead."""

from collections.abc import Mapping

HOST_TEXTS = {
    # Menus
    "&Cluster": "H&ost",
    "&Node": "H&ost",
    "Select the cluster first.": "Select the host first.",
    "Lists what has changed in the real cluster, and offers a new lab that keeps your notes.": (
        "Lists what has changed on the real host, and offers a new lab that keeps your notes."
    ),
    "Shows each time that the real cluster was read, with its totals, changes and findings.": (
        "Shows each time that the real host was read, with its totals, changes and findings."
    ),
    "Saves your actions in this lab as a PowerShell script for the real cluster, with a report.": (
        "Saves your actions in this lab as a PowerShell script for the real host, with a report."
    ),
    "Copies the PowerShell command that does the same on a real cluster.": (
        "Copies the PowerShell command that does the same on the real host."
    ),
    "No changes have been made to the cluster yet.": "No changes have been made yet.",
    "Allows steps such as a live migration on this cluster, or makes it read only again.": (
        "Allows steps such as adding a disk on this host, or makes it read only again."
    ),
    "Lists who has carried out what on this cluster with hvgui, and when.": (
        "Lists who has carried out what on this host with hvgui, and when."
    ),
    "Shows what would happen to the cluster, and what to fix first.": (
        "Shows whether memory and drives suffice, which VMs return after a restart, and what to fix first."
    ),
    "Shows how many more virtual machines fit, until when the cluster lasts, and what would help.": (
        "Shows how many more virtual machines fit, and until when memory and drives last."
    ),
    "Shows how many more virtual machines like this one fit with a node down.": (
        "Shows how many more virtual machines like this one fit."
    ),
    "Configures the hardware, site and quorum vote of nodes.": "Changes the host's memory and processors in the lab.",
    "Changes the hardware, failover and load of virtual machines.": (
        "Changes the hardware, automatic actions and load of virtual machines."
    ),
    "Sets minimum and maximum memory, and shows in real time how the balloon returns memory to the node.": (
        "Sets minimum and maximum memory, and shows in real time how the balloon returns memory to the host."
    ),
    "Renames the virtual machine and its role in the cluster.": "Renames the virtual machine.",
    "Moves the virtual machines to a folder in the tree. Nothing changes in the cluster.": (
        "Moves the virtual machines to a folder in the tree. Nothing changes on the host."
    ),
    "Opens the VM's latest job, such as a migration or a new disk, or the node's latest drain.": (
        "Opens the VM's latest job, such as a new disk."
    ),
    "This node hasn't been drained recently.": "Select a virtual machine first.",
    "Changes the switch's name, type and nodes.": "Changes the switch's name and type.",
    "Removes the switch from all nodes.": "Removes the switch.",
    # The tree and the pages
    "Cluster Events": "Events",
    "In cluster {name}.": "On {name}.",
    "On all nodes": "Available",
    "Nodes and their virtual machines": "The host's memory and its virtual machines",
    "Arrow keys move between nodes, virtual machines and volumes. Enter opens one.": (
        "Arrow keys move between virtual machines. Enter opens one."
    ),
    "Disk operations of the node's VMs.": "Disk operations of the VMs.",
    "No shared storage": "The drives weren't read",
    "Node memory": "Host memory",
    "Node processors": "Host processors",
    "Read from the cluster": "Read from the host",
    "Outages and drains appear here. To see one, right-click a node and simulate its failure.": (
        "Outages of virtual machines appear here."
    ),
    "Lab clock, in the cluster's time zone. Events and graphs count the days from {day}.": (
        "Lab clock, in the host's time zone. Events and graphs count the days from {day}."
    ),
    "Create or import one. Then right-click it to migrate it, add a disk or change its memory.": (
        "Create or import one. Then right-click it to add a disk or change its memory."
    ),
    "Saves the fixes and your other actions as a script for the real cluster.": (
        "Saves the fixes and your other actions as a script for the real host."
    ),
    "Read the cluster again later to see what has changed, and which findings are new.": (
        "Read the host again later to see what has changed, and which findings are new."
    ),
    "{count} finding only in the real cluster": "{count} finding only on the real host",
    "{count} findings only in the real cluster": "{count} findings only on the real host",
    "The dates continue the trend of the cluster's history.": "The dates continue the trend of the host's readings.",
    "How many more VMs {kind} fit, and does the cluster last {time}?": (
        "How many more VMs {kind} fit, and does the host last {time}?"
    ),
    "Saves the answer and the options as a page for a budget request.": "Saves the answer as a web page.",
    "{used} of {limit} {failure}": "{used} of {limit}",
    "{used}, but only {limit} fit {failure}": "{used}, but only {limit} fit",
    # Dialogs
    "Node": "Host",
    "Nodes": "Host",
    "Owner node": "Host",
    "Nodes with this switch": "Host with this switch",
    "Other nodes can't access it": "On this host",
    "A folder on a drive of the node. Each VM gets a folder of its own in it.": (
        "A folder on a drive of the host. Each VM gets a folder of its own in it."
    ),
    "C:\\ClusterStorage\\Volume1\\setup.iso": "C:\\ISO\\setup.iso",
    "Copies the commands that do the same on a real cluster.": "Copies the commands that do the same on the real host.",
    "On the real cluster, it copies {size}.": "On the real host, it copies {size}.",
    "On the real cluster, it copies {size}, which takes {time}.": (
        "On the real host, it copies {size}, which takes {time}."
    ),
    "The real cluster each time it was read. What you do in the lab doesn't change its readings.": (
        "The real host each time it was read. What you do in the lab doesn't change its readings."
    ),
    "Adds other inventories of this cluster, such as older ones.": (
        "Adds other inventories of this host, such as older ones."
    ),
    "Saves the steps of this lab as a script for the real cluster, with a printable list of its steps.": (
        "Saves the steps of this lab as a script for the real host, with a printable list of its steps."
    ),
    "{switch} will be created on {count} node.": "{switch} will be created.",
    "Connects virtual machines on the same node, and the node itself": "Connects virtual machines and the host",
    "Connects virtual machines on the same node": "Connects only virtual machines",
    "The adapter of each node on this network": "The host's adapter on this network",
    # Settings
    "VMs with a higher weight get more processor time when the node is busy.": (
        "VMs with a higher weight get more processor time when the host is busy."
    ),
    "Dynamic Memory changes static memory too, and shows what that does to the node.": (
        "Dynamic Memory changes static memory too, and shows what that does to the host."
    ),
    "The cluster moves the VM to another node if this network is down on its current node.": (
        "This only has an effect in a cluster."
    ),
    "{mac}. A dynamic address changes when the VM starts on another node.": (
        "{mac}. A dynamic address changes when the VM starts on another host."
    ),
    "A virtual machine with a whole GPU can't live-migrate: drains restart it on another node.": (
        "The virtual machine gets a whole GPU."
    ),
    "Synchronizes the guest's clock with its node.": "Synchronizes the guest's clock with the host.",
    "Provides the guest's computer name and addresses to the node.": (
        "Provides the guest's computer name and addresses to the host."
    ),
    "Staggers the start of virtual machines to reduce the load on the node.": (
        "Staggers the start of virtual machines to reduce the load on the host."
    ),
    "When the node starts": "When the host starts",
    "Doesn't start with its node": "Doesn't start with the host",
    "Starts with its node": "Starts with the host",
    "When the node shuts down": "When the host shuts down",
    "{node} has {sockets} × {model}. Processors can only be replaced while no VM runs on the node.": (
        "{node} has {sockets} × {model}. Processors can only be replaced while no VM runs."
    ),
    "After a failure, a VM with a GPU starts on a node that has one available.": (
        "A VM with a GPU only starts while one is available."
    ),
    "&Number per node": "&Number",
    "Overloads the node, to test balancing. To undo this later, press Ctrl+Z.": (
        "Overloads the host, to see how its VMs share it. To undo this later, press Ctrl+Z."
    ),
    "&Increase the load of all VMs on the node": "&Increase the load of all VMs",
    # The four dialogs
    "The balloon is a driver in the guest. It occupies memory so that the node can take it back.": (
        "The balloon is a driver in the guest. It occupies memory so that the host can take it back."
    ),
    "its node": "its host",
    "If the node runs low on memory, VMs with a lower weight lose memory first.": (
        "If the host runs low on memory, VMs with a lower weight lose memory first."
    ),
    "After a peak, the guest keeps the memory that was added. The balloon gives it back to the node.": (
        "After a peak, the guest keeps the memory that was added. The balloon gives it back to the host."
    ),
    "A unique ID can only be in the cluster once.": "A unique ID can only be on the host once.",
    "{vm} is already in this cluster, with the same unique ID.": (
        "{vm} is already on this host, with the same unique ID."
    ),
    "{vm} is no longer in the cluster. Select another VM.": "{vm} is no longer on the host. Select another VM.",
    "The node writes no zeros, because of ReFS or ODX. The time rests on one published test.": (
        "The host writes no zeros, because of ReFS or ODX. The time rests on one published test."
    ),
    "'{dialog}' was closed because {vm} is no longer in the cluster.": (
        "'{dialog}' was closed because {vm} is no longer on the host."
    ),
    "This corrects the lab, and isn't a step for the real cluster.": (
        "This corrects the lab, and isn't a step for the real host."
    ),
    "Raise its weight, or move a VM to another node.": "Raise its weight, or shut another VM down.",
    "C:\\ClusterStorage\\Volume1\\Example": "C:\\Exports\\Example",
    # Health
    "Saves what you did in the lab as a script for the real cluster.": (
        "Saves what you did in the lab as a script for the real host."
    ),
    "The fix was made, and the cluster is being checked again.": (
        "The fix was made, and the host is being checked again."
    ),
    "{headline}, but the real cluster has other findings": "{headline}, but the real host has other findings",
    "The real cluster still needs attention": "The real host still needs attention",
    "Checking the cluster...": "Checking the host...",
    "Health can only judge what is known about this cluster.": "Health can only judge what is known about this host.",
    # A followed host
    "Real cluster": "Real host",
    "Following and changing a cluster haven't run on real servers yet.": (
        "Following and changing a host haven't run on a real one yet."
    ),
    "&Name of the cluster": "&Name of the host",
    "{step} on the real cluster?": "{step} on the real host?",
    "Nothing here changes the cluster.": "Nothing here changes the host.",
    "No node answers.": "The host doesn't answer.",
    "This cluster isn't being recorded.": "This host isn't being recorded.",
    "This is a recording, so there is no cluster to read.": "This is a recording, so there is no host to read.",
    "This is a recording, so there is no cluster to change.": "This is a recording, so there is no host to change.",
    "A recording has no consoles. Connect to the cluster first.": (
        "A recording has no consoles. Connect to the host first."
    ),
    "The cluster is read only, and a console can turn its VM off. Select Allow changes first.": (
        "The host is read only, and a console can turn its VM off. Select Allow changes first."
    ),
    "An unexpected error occurred in hvgui ({error}). The cluster hasn't been changed. For details, see Help > "
    "Problem report.": (
        "An unexpected error occurred in hvgui ({error}). The host hasn't been changed. For details, see Help > "
        "Problem report."
    ),
    "Connect to a cluster first.": "Connect to the host first.",
    "Only the virtual machines of a real cluster have a screen. Connect to a cluster first.": (
        "Only real virtual machines have a screen. Connect to the host first."
    ),
    "This runs as {user} on this computer. Cluster cmdlets also get -Cluster.": "This runs as {user} on this computer.",
    "Records the step as unknown, so that its VM or node takes other steps again. It cancels nothing.": (
        "Records the step as unknown, so that its VM takes other steps again. It cancels nothing."
    ),
    "An event ID, or a part of a node, an event, its fields or its message": (
        "An event ID, or a part of an event, its fields or its message"
    ),
    "You can then live migrate VMs, drain and resume nodes, change the state and the settings of VMs, take "
    "checkpoints, move their files, and create or copy VMs. You confirm each step, and it's recorded with your "
    "account.\n\n"
    "Without the check box, hvgui never deletes data or turns a VM off. It never stops a node. Changes stay allowed "
    "until you disconnect.": (
        "You can then change the state and the settings of VMs, take checkpoints, move their files, and create or "
        "copy VMs. You confirm each step, and it's recorded with your account.\n\n"
        "Without the check box, hvgui never deletes data or "
        "turns a VM off. It never stops the host. Changes stay allowed until you disconnect."
    ),
}


def with_host_texts(replaced: Mapping[str, str]) -> dict[str, str]:
    """Return these texts together with others that are replaced. What replaces a text may be among them too."""
    reworded = {text: HOST_TEXTS.get(other, other) for text, other in replaced.items()}
    return HOST_TEXTS | reworded
