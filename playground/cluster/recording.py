"""The recording of a run, and its JSON file format.

A `Recording` holds everything that determines a run within one release: the cluster's spec, the seed, the
*interventions* (the commands that were executed, with their times) and any *planted bug* (a deliberately broken rule of
an algorithm). `Session.recording` creates one, and `replay` runs it again.

A file has two parts. The `Recording` is its *recipe*, which always runs under today's rules. The `Origin` is its
*record*: what happened when it was saved. `read` decodes the record first, so that it is available even if the recipe
is no longer valid. `migrations` converts the files of earlier releases. Files are untrusted, so `read` accepts only
clusters that a scenario could describe: the validation of scenarios then covers recordings too.

A *service* is a named instance of a *system*, such as Raft. The types of its settings and of its workload (the requests
that its clients generate) depend on that system, so a file is decoded in two passes: first into the `_Raw` structs, to
learn the systems, and then into a `Recording`.
"""

from codecs import BOM_UTF8
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any, NamedTuple

import msgspec

from algorithms.machine import Record
from playground.cluster.file_access import require_files
from playground.cluster.origin import Origin
from playground.config import ONLY_READING, hosting, is_hosted, programs_of, validate_spec
from playground.io import RECORDING as MAX_FILE_SIZE
from playground.io import TIME_OR_NONE, WHOLE, BadInput, brief, consent, this_release, written
from playground.language import parse
from playground.migrations import foreign_operation, migrate_origin, migrate_recording
from playground.model import ClientSpec, Command, ServiceSpec, Spec, is_socket_line
from playground.system_api import planted_now, system_of

FORMAT = "cluster-playground recording"
VERSION = 15
"""The version of the format. Increment it whenever an older playground would misread a file."""


class Name(Record, frozen=True):
    """The origin of a name in a typed command: how the name came to stand for its nodes.

    For a name from `let`, the `selector` was resolved at the time `at` (microseconds), just before the intervention
    with the index `place`. Without a selector the name is `it`, and stands for the nodes of that intervention.
    """

    name: str
    place: int
    at: int = 0
    selector: str = ""


class Intervention(Record, frozen=True, omit_defaults=True):
    """A command that was executed at the virtual time `at`, in microseconds.

    `text` is the resolved command, in which selectors such as `leader(raft)` have been replaced by node names.
    `reason` is only for display: why the request was rejected, or why its outcome is unknown.

    Three fields preserve how the command was typed. Comparisons ignore them, because they do not affect the run:

    - `typed` is the command before it was resolved, if that differs from `text`.
    - `names` holds the origins of the names in `typed`.
    - `lasts` is the duration of its `for` clause, in microseconds. The end of the fault is recorded as more commands.
    """

    at: int
    text: str
    reason: str = ""
    typed: str = ""
    names: tuple[Name, ...] = ()
    lasts: int = 0
    is_unknown: bool = False
    """Whether `reason` explains an unknown outcome, not a rejection. `==` ignores this, as older files omit it."""

    @property
    def is_request(self) -> bool:
        """Whether the command is a client request. Such a command starts with its service, as in `raft: get x`."""
        return self.text.partition(" ")[0].endswith(":")

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, Intervention):
            return NotImplemented
        return self.at == other.at and self.text == other.text and self.reason == other.reason

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __hash__(self) -> int:
        return (self.at, self.text, self.reason).__hash__()


class Recording(Record, frozen=True):
    """Everything that determines a run.

    `until` is the virtual time that the run reached, in microseconds. `plant` names the run's planted bug, and defaults
    to the one that is active when the recording is created.
    """

    spec: Spec
    seed: int | str
    interventions: tuple[Intervention, ...]
    until: int
    plant: str = msgspec.field(default_factory=planted_now)

    def up_to(self, at: int) -> Recording:
        """Return the same run, truncated to end at the time `at`. Commands at exactly that time are kept."""
        earlier = tuple(intervention for intervention in self.interventions if intervention.at <= at)
        return msgspec.structs.replace(self, interventions=earlier, until=at)

    def first(self, count: int | None) -> Recording:
        """Return the same run with only its first `count` commands, or with all of them if `count` is None."""
        return msgspec.structs.replace(self, interventions=self.interventions[:count])


class RunRecord(NamedTuple):
    """The part of a file that can be shown without the simulator. `until` is the run's length, in microseconds."""

    origin: Origin
    seed: int | str
    commands: tuple[Intervention, ...]
    until: int
    plant: str
    nodes: tuple[str, ...]
    """The names of the servers and the clients."""
    kinds: dict[str, str]
    """The system of each service."""


class StoredRun(NamedTuple):
    """The contents of a recording file, or of a *share line*, which packs a run into one line of text."""

    recording: Recording
    origin: Origin
    migration_note: str = ""
    """The sentence about the file's retired settings, if dropping them may have changed the run."""

    @property
    def record(self) -> RunRecord:
        """What the file says happened."""
        run = self.recording
        nodes = (*run.spec.nodes, *run.spec.clients)
        kinds = {service.name: service.kind for service in run.spec.services}
        return RunRecord(self.origin, run.seed, run.interventions, run.until, run.plant, nodes, kinds)


class Unplayable(BadInput):
    """Raised for a file whose `record` can be shown, but whose recipe is invalid or needs unavailable programs."""

    def __init__(self, sentence: str, record: RunRecord) -> None:
        super().__init__(sentence)
        self.record = record


def save(recording: Recording, origin: Origin | None = None) -> bytes:
    """Encode the recording as JSON, with one value per line.

    Without an `origin`, the file names only the current release. If the origin's event log would make the file too
    large to read back, the short form of the origin is stored instead.
    """
    services = tuple(system_of(service.kind).user_code.portable(service) for service in recording.spec.services)
    recording = _replace_in_spec(recording, services=services)

    header = {"type": Recording.__name__, "format": FORMAT, "version": VERSION}
    document = header | msgspec.to_builtins(recording)
    document["origin"] = origin or Origin(this_release())
    content = msgspec.json.format(msgspec.json.encode(document), indent=1)

    if len(content) > MAX_FILE_SIZE and origin is not None and origin.events is not None:
        return save(recording, origin.short())
    return content


def _replace_in_spec(recording: Recording, **changes: Any) -> Recording:
    """Return a copy of the recording with these fields of its spec replaced."""
    spec = msgspec.structs.replace(recording.spec, **changes)
    return msgspec.structs.replace(recording, spec=spec)


def load(content: bytes, where: str) -> Recording:
    """Decode a file like `read`, but return only the recording, without its origin."""
    return read(content, where).recording


def read(content: bytes, where: str, size: int | None = None) -> StoredRun:
    """Decode and validate a file that `save` wrote in any release.

    Raises Unplayable if only its record can be used, and BadInput if it has none. `where` names the file in these
    errors. If the content was unpacked from a share line, `size` is the length of that line. It limits how far the
    compressed data within the content may expand.
    """
    with _decoding(where):
        document = msgspec.json.decode(content.removeprefix(BOM_UTF8))
        _check_format(document, where)
        record = _decode_record(document)

    has_programs = False
    try:
        with _decoding(where):
            note = migrate_recording(document, record.origin.release)
            recording = _decode_recipe(document, where)
        _validate(recording, where, len(content) if size is None else size)

        # Validate again, now including the user's programs.
        has_programs = bool(programs_of(recording.spec))
        with consent.reading(where, content):
            if has_programs:
                validate_spec(recording.spec, where)
            require_files(_commands_of(recording), where)
    except BadInput as error:
        if record.origin.verdict or has_programs:
            raise Unplayable(str(error), record) from None
        raise
    return StoredRun(recording, record.origin, note)


@contextmanager
def _decoding(where: str) -> Iterator[None]:
    """Convert the errors of the JSON decoder to BadInput."""
    try:
        yield
    except (msgspec.ValidationError, msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
        raise BadInput(f"{where} is not a playground recording: {error}") from None


def _validate(recording: Recording, where: str, input_size: int) -> None:
    """Raise BadInput if the recipe is invalid. Its programs need not exist."""
    if is_hosted(recording.spec):  # The servers are a user's own code, whose transcripts may be damaged or too large.
        hosting().check_transcripts(recording.spec, input_size)
    with _only_reading():
        validate_spec(recording.spec, where)
    _check_times_and_seed(recording, where)


def _commands_of(recording: Recording) -> Iterator[Command]:
    """Yield the distinct commands. An invalid one is skipped, because the replay reports it with its position."""
    for text in dict.fromkeys(intervention.text for intervention in recording.interventions):
        if not is_socket_line(text):
            with suppress(BadInput):
                yield parse(text)


def _decode_record(document: Any) -> RunRecord:
    """Decode the record, for which neither the systems nor their settings must be known."""
    if isinstance(document, dict):
        migrate_origin(document)
    outline = msgspec.convert(document, _Outline)
    nodes = (*outline.spec.nodes, *outline.spec.clients)
    kinds = {service.name: service.kind for service in outline.spec.services}
    return RunRecord(outline.origin, outline.seed, outline.interventions, outline.until, outline.plant, nodes, kinds)


def _decode_recipe(document: dict[str, Any], where: str) -> Recording:
    """Decode the recipe of a file that has been migrated."""
    raw_spec = msgspec.convert(document, _RawRecording).spec

    # The types of settings and workloads depend on each service's system, so they are decoded separately.
    spec_fields = document["spec"]
    spec_fields["services"] = [_decode_service(service, where) for service in raw_spec.services]
    spec_fields["workload"] = None
    spec_fields["workloads"] = ()
    return _with_decoded_workloads(msgspec.convert(document, Recording), raw_spec, where)


def _check_times_and_seed(recording: Recording, where: str) -> None:
    """Raise BadInput if the commands are out of order, or if the end time or the seed is out of range."""
    times = [0, *(intervention.at for intervention in recording.interventions), recording.until]
    is_end_in_range = recording.until in TIME_OR_NONE  # From 0 to a century.
    if times != sorted(times) or not is_end_in_range:
        raise BadInput(f"{where}: command times must be in ascending order, between 0 and {recording.until} us")
    if isinstance(recording.seed, int) and recording.seed not in WHOLE:
        raise BadInput(f"{where}: the seed does not fit in 64 bits")


@contextmanager
def _only_reading() -> Iterator[None]:
    """Within this context, validation does not require the cluster's programs to exist or to be trusted."""
    token = ONLY_READING.set(True)
    try:
        yield
    finally:
        ONLY_READING.reset(token)


class _ServiceOutline(msgspec.Struct):
    """The name and the system of a service."""

    name: str
    kind: str


class _SpecOutline(msgspec.Struct):
    """The names in a `Spec`."""

    services: tuple[_ServiceOutline, ...]
    nodes: tuple[str, ...] = ()
    clients: tuple[str, ...] = ()


class _Outline(msgspec.Struct, tag=Recording.__name__):
    """The fields of a file that make up its `RunRecord`."""

    spec: _SpecOutline
    seed: int | str
    interventions: tuple[Intervention, ...]
    until: int
    origin: Origin
    plant: str = ""


def _check_format(document: Any, where: str) -> None:
    """Raise BadInput if the file has a different format or a newer version."""
    if not isinstance(document, dict):
        return  # Decoding the record reports this.

    file_format = document.get("format", FORMAT)
    if file_format != FORMAT:
        raise BadInput(f'{where} is not a playground recording: its format is {written(file_format)}, not "{FORMAT}"')

    version = document.get("version", VERSION)
    if type(version) is not int or version > VERSION:
        reason = f"it uses format version {written(version)}, but this release supports versions up to {VERSION}"
        raise BadInput(f"{where} was saved by a newer playground: {reason}")


# ---------------------------------------------------------------- decoding system-specific settings


class _RawClient(msgspec.Struct, tag=ClientSpec.__name__):
    """A `ClientSpec` whose settings have not been decoded."""

    client: str
    settings: dict[str, Any]


class _RawService(msgspec.Struct, tag=ServiceSpec.__name__):
    """A `ServiceSpec` whose settings have not been decoded."""

    name: str
    kind: str
    settings: dict[str, Any]
    client: dict[str, Any]
    special: tuple[_RawClient, ...] = ()
    members: tuple[str, ...] = ()


class _RawSpec(msgspec.Struct, tag=Spec.__name__):
    """The fields of a `Spec` whose types depend on the systems that it runs."""

    services: tuple[_RawService, ...]
    workload: dict[str, Any] | None = None
    workloads: tuple[dict[str, Any], ...] = ()


class _RawRecording(msgspec.Struct, tag=Recording.__name__):
    """The part of a recording that must be decoded first, to find out which systems it runs."""

    spec: _RawSpec


def _decode_service(raw: _RawService, where: str) -> ServiceSpec:
    """Convert a service's settings to its system's records."""
    try:
        machines = system_of(raw.kind).machines
        client = msgspec.convert(raw.client, machines.client_settings)
        special = tuple(
            ClientSpec(override.client, msgspec.convert(override.settings, machines.client_settings))
            for override in raw.special
        )
        settings = msgspec.convert(raw.settings, machines.settings)
        return ServiceSpec(raw.name, raw.kind, settings=settings, client=client, special=special, members=raw.members)
    except BadInput as error:
        raise BadInput(f"{where}: {error}") from None
    except msgspec.ValidationError as error:
        raise BadInput(f'{where}: "{brief(raw.name)}" has invalid {raw.kind} settings: {error}') from None


def _with_decoded_workloads(recording: Recording, raw_spec: _RawSpec, where: str) -> Recording:
    """Return the recording with the workloads of `raw_spec` decoded and added to its spec."""
    first_workload = None
    if raw_spec.workload is not None:
        first_workload = _decode_workload(raw_spec.workload, recording.spec, where)
    other_workloads = tuple(_decode_workload(fields, recording.spec, where) for fields in raw_spec.workloads)
    return _replace_in_spec(recording, workload=first_workload, workloads=other_workloads)


def _decode_workload(fields: dict[str, Any], spec: Spec, where: str) -> Any:
    """Convert the stored fields of a workload to the workload record of its service's system."""
    service_name = fields.get("service", "")  # Empty for the first service.
    service = next((service for service in spec.services if service_name in ("", service.name)), None)
    if service is None:
        raise BadInput(f"{where}: invalid cluster configuration")

    default = system_of(service.kind).workloads.default
    workload_type = type(default)
    if operation := foreign_operation(fields, default):
        raise BadInput(f'{where}: a {service.kind} workload has no "{operation}"')
    untagged_fields = {key: value for key, value in fields.items() if key != "type"}
    return msgspec.convert(untagged_fields, workload_type)
