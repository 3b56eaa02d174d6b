"""A page's fenced blocks, and what is to be tested of them.

    ```console    commands behind `$ `, each with what it prints below; `^C` as the last line interrupts it
    ```sh         commands that have to end with 0, whatever they print
    ```text       is for eyes only

and above a block may stand

    <!-- saved as FILE -->      the block is a file that later commands of the page use
    <!-- tested by PATH -->     it needs ground that a plain machine hasn't: all its commands stand literally in that test,
                                or in one of several: PATH,PATH

A block of any other language needs one of the two.
"""

import dataclasses
import pathlib
import re
import subprocess

FENCE = re.compile(r"^( *)```(\w*)\s*$")
NOTE = re.compile(r"^ *<!-- (saved as|tested by) (\S+) -->\s*$")


@dataclasses.dataclass
class Command:
    text: str
    printed: list[str]  # lines below it
    first: int  # … which begin at this line of the page, counted from 0


@dataclasses.dataclass
class Block:
    line: int  # of its fence, counted from 1
    language: str
    lines: list[str]
    saved_as: str = ""
    tested_by: str = ""

    def commands(self):
        """Each with all its lines: it goes on until a shell takes it as a whole."""
        commands = []
        partial = []
        for number, line in enumerate(self.lines, start=self.line):
            begins = not partial
            if begins and self.language == "console":
                if not line.startswith("$ "):
                    if commands:
                        commands[-1].printed.append(line)
                    continue
                line = line[2:]
            partial.append(line)
            if is_whole("\n".join(partial)):
                text = "\n".join(partial)
                partial = []
                if text.strip():
                    commands.append(Command(text, [], number + 1))
        if partial:
            commands.append(Command("\n".join(partial), [], self.line + len(self.lines)))
        return commands


def is_whole(text):
    if text.endswith("\\"):
        return False
    told = subprocess.run(["bash", "-n"], input=text + "\n", capture_output=True, text=True, check=False).stderr
    return not re.search("unexpected end of file|unexpected EOF|delimited by end-of-file", told)


def blocks_of(page: pathlib.Path):
    """The page's blocks, and the lines of code that aren't in one."""
    blocks = []
    unfenced = []
    block = None
    before = ["", ""]
    for number, line in enumerate(page.read_text().splitlines(), start=1):
        fence = FENCE.match(line)
        if block is not None and fence and not fence[2]:
            blocks.append(block)
            block = None
        elif block is not None:
            block.lines.append(line.removeprefix(indent))
        elif fence:
            indent = fence[1]
            note = NOTE.match(before[-1])
            block = Block(number, fence[2], [])
            if note:
                setattr(block, note[1].replace(" ", "_"), note[2])
        elif line.startswith("    ") and not before[-1].strip():
            unfenced.append(number)
        before = [before[-1], line]
    return blocks, unfenced
