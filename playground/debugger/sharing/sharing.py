"""A run in the forms in which people pass it on: one line, a scenario, or the name of either."""

import os
import re
import zlib
from base64 import urlsafe_b64encode
from codecs import BOM_UTF8
from collections.abc import Sequence

import msgspec
import tomli_w

from playground.cluster import Intervention, Origin, Recording, StoredRun, read, save
from playground.config import cluster_table, hosting, is_hosted, workload_table
from playground.debugger.sharing.links import Address, address_in
from playground.debugger.sharing.script_links import linked_scenario
from playground.io import (
    RECORDING,
    SIGNATURE,
    BadInput,
    Damaged,
    brief,
    decode_url_base64,
    encoding_of,
    nearest,
    read_bytes,
    read_duration,
    room_for,
    this_release,
    unpack,
    visible,
    write_duration,
)
from playground.model import Spec
from playground.runner import recording_of
from playground.scripts.files import Expectations, Scenario, all_names, is_built_in, load

VERSION = 1
LINE = re.compile(r"\s*playground([0-9]{1,6}):(.*)", re.DOTALL)
WITH_SEED = re.compile(r"(.+)@(-?[0-9]{1,18})(?::([a-z][a-z0-9,=-]*))?")

# ---------------------------------------------------------------- one line


def as_line(run: Recording, origin: Origin | None = None) -> str:
    """The compressed recording, in characters that neither a shell nor a URL needs to have quoted."""
    packed = zlib.compress(msgspec.json.format(save(run, origin and origin.short()), indent=-1), 9)
    return f"playground{VERSION}:{urlsafe_b64encode(packed).decode().rstrip('=')}"


def read_line(line: str) -> StoredRun:
    """Read what `as_line` wrote, also after a mail program has wrapped it. Raises BadInput."""
    found = LINE.fullmatch(line)
    if found is None:
        raise BadInput(f'a share line must start with "playground{VERSION}:"')
    if int(found[1]) != VERSION:
        raise BadInput(f"the line uses format version {found[1]}, but this release supports only version {VERSION}")
    try:
        content = unpack(lambda: decode_url_base64(found[2]), room_for(len(line), RECORDING), "the line")
    except Damaged:
        raise BadInput("the line is damaged or truncated; copy the whole line again") from None
    return read(content, "the line", len(line))


# ---------------------------------------------------------------- a scenario


def as_scenario(
    run: Recording, title: str, settle: int = Expectations().settle, story: str = "", may_fail: Sequence[str] = ()
) -> str:
    """The TOML of a scenario that has the same history up to the run's end, and then settles within `settle` (us)."""
    expect: dict[str, object] = {}
    if settle != Expectations().settle:
        expect["settle"] = write_duration(settle)
    if may_fail:
        expect["may_fail"] = list(may_fail)
    tables = {**settings_tables(run.spec), "expect": expect}
    head = {
        "title": title,
        **({"story": story} if story else {}),
        "seed": run.seed,
        "steps": timed_steps(run),
    }
    text = tomli_w.dumps(head | {name: table for name, table in tables.items() if table}, multiline_strings=True)
    planting = f", with --plant {visible(run.plant)}" if run.plant else ""
    return text.replace("\nseed = ", f"\n{SIGNATURE} {this_release()}{planting}.\nseed = ", 1)


def timed_steps(run: Recording) -> str:
    """A line for each command, with its time, and a last one that waits for the run's end."""
    steps = list(map(timed_step, run.interventions))
    if rest := run.until - (run.interventions[-1].at if steps else 0):
        steps.append(f"wait {write_duration(rest)}")
    return "".join(f"{step}\n" for step in steps)


def timed_step(command: Intervention) -> str:
    """Format a recorded command as the step that repeats it."""
    step = f"at {write_duration(command.at)} {command.text}"
    if command.reason and not command.is_unknown:
        step += " refused"
    return step


def tidied(toml: str) -> str:
    """The same TOML as a person would write it: names on one line, and no needless backslashes in the steps."""
    head, cluster, tables = toml.rpartition("\n[cluster]\n")
    tables = re.sub(r'\[\n((?: +"\w+",\n)+)\]', lambda found: f"[{' '.join(found[1].split())[:-1]}]", tables)
    return re.sub(r'(?<![\\"])\\"', '"', head) + cluster + tables


def settings_tables(spec: Spec) -> dict[str, dict[str, object]]:
    """The tables [cluster] and [workload] of a scenario."""
    spec = hosting().without_transcript(spec) if is_hosted(spec) else spec
    return {"cluster": _without_empty(cluster_table(spec)), "workload": workload_table(spec)}


def _without_empty(table: dict[str, object]) -> dict[str, object]:
    return {
        key: _without_empty(value) if isinstance(value, dict) else value for key, value in table.items() if value != {}
    }


# ---------------------------------------------------------------- the argument of a command


def read_stored(argument: str) -> StoredRun:
    """A share line or link, or a file with one or a recording. Raises BadInput."""
    if address := address_in(argument):
        return _linked_run(address)
    if LINE.fullmatch(argument):
        return read_line(argument)
    return _stored_in(_content(argument), visible(argument))


def _content(path: str) -> bytes:
    """The file as UTF-8. Windows PowerShell writes UTF-16 when output is redirected to a file."""
    content = read_bytes(path, RECORDING)
    if (encoding := encoding_of(content)) != "utf-8":
        content = content.decode(encoding, errors="replace").encode()
    return content.removeprefix(BOM_UTF8)


def _stored_in(content: bytes, where: str) -> StoredRun:
    if address := _address_in(content):
        return _linked_run(address)
    line = _line_in(content)
    return read_line(line) if line else read(content, where)


def _address_in(content: bytes) -> Address | None:
    """Return what the link in a file names; None if the file holds something else. Raises BadInput."""
    text = content.lstrip()
    return address_in(text.decode(errors="replace")) if text.startswith((b"http", b"<http")) else None


def _line_in(content: bytes) -> str:
    """The share line that a file holds; empty if it holds something else."""
    text = content.lstrip()
    return text.decode(errors="replace") if LINE.match(text[:32].decode(errors="replace")) else ""


def _linked_run(address: Address) -> StoredRun:
    if address.script:
        from playground.debugger.saved_runs import stored_run_of

        return stored_run_of(linked_scenario(address.script))
    if not address.run:
        raise BadInput(f'the link names the scenario "{brief(address.scenario)}", but a saved run is required')
    return read_line(address.run)


def _linked_scenario(address: Address) -> Scenario:
    """A link comes from anyone, so its name is never taken for a file."""
    name = address.scenario
    if not is_built_in(name):
        advice = nearest(name, all_names()) or "; ask the sender for the scenario file"
        raise BadInput(f'the scenario "{brief(name)}" of this link is not built in{advice}')
    return load(name) if address.seed is None else msgspec.structs.replace(load(name), seed=address.seed)


def stored_or_scenario(argument: str, settings: Sequence[str] = ()) -> StoredRun | Scenario:
    """What `read_stored` takes, or a scenario, perhaps as `NAME@SEED[:PROFILE]`. Raises BadInput."""
    if (address := address_in(argument)) and address.scenario:
        return _linked_scenario(address)
    if address and address.script:
        return linked_scenario(address.script)
    if address or LINE.fullmatch(argument):
        return read_stored(argument)
    if not is_built_in(argument) and os.path.isfile(argument):
        content = _content(argument)
        address = _address_in(content)
        if address and address.script:
            return linked_scenario(address.script)
        if address or _line_in(content) or content.lstrip().startswith(b"{"):
            return _stored_in(content, visible(argument))
    elif found := WITH_SEED.fullmatch(argument):
        return msgspec.structs.replace(load(found[1], settings).with_profile(found[3]), seed=int(found[2]))
    return load(argument, settings)


def named(argument: str, seed: int | None = None) -> Recording | Scenario:
    """The run that `stored_or_scenario` finds. A recording is not compared with its origin. Raises BadInput."""
    found = stored_or_scenario(argument)
    run = found.recording if isinstance(found, StoredRun) else found
    return run if seed is None else msgspec.structs.replace(run, seed=seed)


def recorded(run: Recording | Scenario) -> Recording:
    """The recording itself, or that of the scenario's run."""
    return run if isinstance(run, Recording) else recording_of(run)


def moment_of(run: Recording | Scenario, at: str | None) -> Recording:
    """The run up to the time `at`, or to its end. Raises BadInput."""
    wanted = None if at is None else read_duration(at)
    if wanted is not None and wanted < 0:
        raise BadInput(f"time {at} is outside the run, which starts at 0s")
    whole = recorded(run)
    until = whole.until if wanted is None else wanted
    if until > whole.until:
        raise BadInput(f"time {at} is outside the run, which lasts from 0s to {write_duration(whole.until)}")
    return whole.up_to(until)
