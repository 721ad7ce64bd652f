"""The tour's script is short, and loses no claim of the article."""

from hvgui.gui.shell.menus.all_commands import BY_ID
from hvgui.gui.shell.tour.chapters import CHAPTERS
from hvgui.shipped import shipped_file

_STEPS = [step for chapter in CHAPTERS for step in chapter.steps]
_SCRIPT = " ".join(
    (*(f"{chapter.title} {chapter.idea}" for chapter in CHAPTERS), *(f"{step.title} {step.caption}" for step in _STEPS))
)
_SPOKEN_WORDS_PER_MINUTE = 130
_SECONDS_TO_LOOK = 20
_CLAIMS_BY_PARAGRAPH = (
    ("without a restart", "physical disk", "not on IDE", "16 disks each", "adding a controller"),
    ("Disk Management", "foreign"),
    ("translated twice", "EPT", "NPT", "time and memory"),
    ("cores × threads", "32", "256", "twice those"),
    ("minimum and a maximum", "balloon", "exceed the host's memory"),
    ("new ID", "generalize"),
    ("VMBus", "emulated", "GPLv2"),
    ("shared storage", "TCP connections"),
    ("planned move", "crash"),
    ("saved, handed over, and restored",),
    ("Each pass", "threshold"),
    ("ARP",),
    ("Right-click", "Failover Cluster Manager"),
    ("Operations Manager", "Virtual Machine Manager"),
    ("Processor compatibility", "Intel and AMD"),
    ("only one node", "many VHDs"),
    ("container", "system drive", "26 drive letters"),
    ("hardware virtualization", "domain controller", "iSCSI", "Separate networks"),
    ("100 Mbit/s",),
    ("video keeps playing",),
)


def test_tour_can_be_read_aloud_and_watched_in_23_minutes() -> None:
    assert len(CHAPTERS) <= 12
    assert len(_SCRIPT.split()) / _SPOKEN_WORDS_PER_MINUTE + len(_STEPS) * _SECONDS_TO_LOOK / 60 <= 23


def test_tour_makes_every_claim_of_the_article_without_mentioning_it() -> None:
    assert [claim for claims in _CLAIMS_BY_PARAGRAPH for claim in claims if claim not in _SCRIPT] == []
    assert "article" not in _SCRIPT.lower()


def test_guide_has_each_chapter_with_its_idea_and_the_picture_of_one_step() -> None:
    page = shipped_file("guide/7-about-hvgui/1-the-article.md").read_text(encoding="utf-8")
    for number, chapter in enumerate(CHAPTERS, start=1):
        section = page.partition(f"## {number}. {chapter.title}\n")[2].partition("\n#")[0]
        assert chapter.idea in section
        assert f"(../images/tour-{number}.png)" in section
        assert sum(step.is_telling for step in chapter.steps) == 1


def test_every_command_of_the_tour_exists() -> None:
    names = [step.exhibit.opens for step in _STEPS if isinstance(step.exhibit.opens, str)]
    assert [name for name in names if name.partition("#")[0] not in BY_ID] == []
