r"""Makes commands ask for the folders and files whose paths the lab doesn't know.

Commands and checks are written with the lab's paths. Afterward, `FolderQuestions` turns each literal with an unknown
one into an expression: `'<folder on HV2>\DC1'` becomes `($FolderOnHV2.TrimEnd('\') + '\DC1')`. So this also holds for
later steps that only use such files. Comments keep the stand-in, which tells a person as much.
"""

import re
from collections.abc import Iterator
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.new_files import (
    SHARED_PLACEHOLDER,
    UNREAD_FILE,
    doubtful_disks,
    made_up_root,
    place_name,
    placeholder_for,
)
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.names import unique_name
from hvgui.cluster.values.units import one_line
from hvgui.cluster.values.windows_paths import file_name_of, parent_folder
from hvgui.requests.core.powershell import LITERAL_OR_COMMENT, asked, quoted, steps, stop_if, unquoted

# Without wildcards and illegal characters, and without `..`, which could lead anywhere.
_REST = r'(?!.*\\\.\.(\\|$))[^<>:"/|?*\[\]`]*$'
_ON_A_DRIVE = rf"^[A-Za-z]:(?!\\ClusterStorage(\\|$))(?=\\){_REST}"
_ON_A_VOLUME = rf"^[A-Za-z]:\\ClusterStorage\\(?=[^\\]){_REST}"
_SHARED = rf"^([A-Za-z]:\\ClusterStorage|\\\\[^\\?]+)\\(?=[^\\]){_REST}"
_A_DISK_FILE = r"^([A-Za-z]:|\\)\\.+\.a?vhd[xs]?$"
_FOLDER_PLACEHOLDER = re.compile(r"<folder on [^<>]*>")


class FolderQuestion(NamedTuple):
    """One folder or file that a script asks for."""

    variable: str
    prompt: str
    pattern: str
    """The regular expression that an answer has to match."""
    wanted: str
    """What `pattern` demands, in words."""

    @property
    def command(self) -> str:
        """The command that asks."""
        return asked(self.variable, self.prompt)

    @property
    def guard(self) -> str:
        """The command that stops at a wrong answer. An empty one would mean the root of whichever drive is current."""
        return stop_if(f"${self.variable} -notmatch {quoted(self.pattern)}", f"{self.variable} must be {self.wanted}.")


class FolderQuestions:
    """Rewrites the commands of one request, and collects what they have to ask for."""

    def __init__(self, *clusters: Cluster) -> None:
        """`clusters`: the states that the commands are about, such as those before and after the request."""
        self._clusters = [cluster for cluster in clusters if is_imported(cluster)]
        self._by_root: dict[str, FolderQuestion] = {}
        self._placeholders_of_paths: dict[str, str] = {}
        """For the files and folders whose paths may be made up."""
        self._volume_paths: list[str] = []
        self.asked: dict[FolderQuestion, None] = {}
        """The questions for what has been rewritten so far, in order."""
        for cluster in self._clusters:
            self._note_volumes(cluster)
            self._note_doubtful_paths(cluster)

    def rewritten(self, commands: str) -> str:
        """Return commands in which variables take the place of what isn't known."""
        if not self._clusters:
            return commands
        return LITERAL_OR_COMMENT.sub(lambda found: self._rewritten_text(found[0]), commands)

    def _note_volumes(self, cluster: Cluster) -> None:
        for volume in cluster.volumes.values():
            if volume.path not in self._by_root and source_of(cluster, RecordFact.VOLUME_FOLDER, volume).is_guess:
                disk = one_line(cluster.luns[volume.lun].name)
                prompt = f"The folder in ClusterStorage that the volume on {disk} really has"
                variable = self._free_variable("FolderOf", volume.name)
                wanted = "the full path of a Cluster Shared Volume"
                self._by_root[volume.path] = FolderQuestion(variable, prompt, _ON_A_VOLUME, wanted)
                self._volume_paths.append(volume.path)

    def _note_doubtful_paths(self, cluster: Cluster) -> None:
        for disk in doubtful_disks(cluster):
            place = StoragePlace.chosen_for(disk)
            root_length = len(made_up_root(place))
            for path in (disk.path, parent_folder(disk.path)):
                self._placeholders_of_paths[path] = placeholder_for(cluster, place) + path[root_length:]

    def _rewritten_text(self, written: str) -> str:
        if written.startswith("#"):
            return self._rewritten_comment(written)
        text = self._with_placeholders(unquoted(written))
        if file := UNREAD_FILE.search(text):
            return self._unread_file(text, file) or written
        parts = list(self._parts(text))
        if parts == [quoted(text)] or not parts:
            return written
        if len(parts) == 1:
            return parts[0]
        return f"({' + '.join(parts)})"

    def _rewritten_comment(self, text: str) -> str:
        for path in self._volume_paths:
            name = file_name_of(path)
            text = text.replace(f"{path}\\", f"<folder of {name}>\\")
        return self._with_placeholders(text)

    def _with_placeholders(self, text: str) -> str:
        """Return a path, or a sentence with paths, without those that may be made up."""
        if text in self._placeholders_of_paths:
            return self._placeholders_of_paths[text]
        if ":\\" not in text:
            return text
        for path, replacement in self._placeholders_of_paths.items():
            if path in text:
                text = re.sub(rf"{re.escape(path)}(?=[ .,]|$)", replacement.replace("\\", r"\\"), text)
        return text

    def _unread_file(self, text: str, file: re.Match[str]) -> str:
        """Return the variable for a path with an unread file. Empty: the text is a sentence, which can stay."""
        is_path = text.startswith(("<", "\\\\")) or text[1:3] == ":\\"
        if not is_path or text.endswith("."):
            return ""
        if text not in self._by_root:
            prompt = f"The full path of the disk that the lab calls {text}"
            variable = self._free_variable("FileOf", file[0].removeprefix("<unread file of "))
            self._by_root[text] = FolderQuestion(variable, prompt, _A_DISK_FILE, "the full path of a disk's file")
        self.asked[self._by_root[text]] = None
        return f"${self._by_root[text].variable}"

    def _parts(self, text: str) -> Iterator[str]:
        """Yield the expressions that add up to a text."""
        roots = [_FOLDER_PLACEHOLDER.pattern, *map(re.escape, self._volume_paths)]
        start = 0
        for root in re.finditer(rf"(?:{'|'.join(roots)})(?=\\|$)", text):
            question = self._question(root[0])
            if question is None:
                continue
            self.asked[question] = None
            if root.start() > start:
                yield quoted(text[start : root.start()])
            if root[0] == text and root[0] not in self._volume_paths:
                yield f"${question.variable}"  # The root of a drive needs its backslash.
            else:
                yield f"${question.variable}.TrimEnd('\\')"
            start = root.end()
        if start < len(text):
            yield quoted(text[start:])

    def _question(self, root: str) -> FolderQuestion | None:
        """Return the question for a root. None: it's no placeholder of this cluster, but text that looks like one."""
        if root not in self._by_root and (question := self._new_question(root)):
            self._by_root[root] = question
        return self._by_root.get(root)

    def _new_question(self, root: str) -> FolderQuestion | None:
        if root == SHARED_PLACEHOLDER:
            prompt = "The folder on shared storage in which each VM has a folder of its own"
            return FolderQuestion("SharedFolder", prompt, _SHARED, "on a Cluster Shared Volume or a file share")
        for cluster in self._clusters:
            nodes = [StoragePlace(local_node=node) for node in cluster.nodes]
            luns = [StoragePlace(lun=lun) for lun in cluster.luns]
            for place in (*nodes, *luns):
                if placeholder_for(cluster, place) == root:
                    name = one_line(place_name(cluster, place))
                    storage = f"a drive of {name}" if place.is_local else name
                    prompt = f"The folder on {storage} in which each VM has a folder of its own"
                    wanted = f"a full path on {storage}, without wildcards"
                    return FolderQuestion(self._free_variable("FolderOn", name), prompt, _ON_A_DRIVE, wanted)
        return None

    def _free_variable(self, start: str, name: str) -> str:
        wanted = variable_for(start, name)
        taken = {question.variable.lower() for question in self._by_root.values()}
        return unique_name(lambda number: f"{wanted}_{number}", lambda found: found.lower() in taken, first=wanted)


def variable_for(start: str, name: str) -> str:
    """Return the name of a parameter that is about an object: `FolderOnHV_2` for the node HV-2."""
    return start + re.sub(r"[^A-Za-z0-9]+", "_", name).strip("_")


def with_folders_asked(cluster: Cluster, commands: str) -> str:
    """Return the commands of a request, after the questions for the paths in them that the lab doesn't know."""
    questions = FolderQuestions(cluster)
    commands = questions.rewritten(commands)
    asking = [line for question in questions.asked for line in (question.command, question.guard)]
    return steps(*asking, commands)
