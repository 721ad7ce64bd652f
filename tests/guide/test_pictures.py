"""One script takes every picture of the guide, and its files can be read."""

from pathlib import Path

from pictures.png import write_png
from PIL import Image, ImageSequence
from PySide6.QtGui import QImage
from take_guide_pictures import IMAGES, SCENES


def test_every_picture_belongs_to_one_scene() -> None:
    taken = [f"{name}.png" for scene in SCENES for name in scene.PICTURES]
    assert sorted(taken) == sorted(path.name for path in IMAGES.iterdir())


def test_animation_has_a_still_and_its_frames(tmp_path: Path) -> None:
    red = QImage(3, 1, QImage.Format.Format_RGB32)
    red.fill(0xFFFF0000)
    dotted = red.copy()
    dotted.setPixel(1, 0, 0xFF0000FF)
    path = tmp_path / "animation.png"
    write_png(path, dotted, [(red, 0.5), (dotted, 1.0)])
    assert QImage(str(path)).convertToFormat(QImage.Format.Format_RGB32) == dotted
    with Image.open(path) as animation:
        frames = [frame.convert("RGB") for frame in ImageSequence.Iterator(animation)][1:]
    shown = [(frame.getpixel((1, 0)), frame.info["duration"]) for frame in frames]
    assert shown == [((255, 0, 0), 500), ((0, 0, 255), 1000)]
