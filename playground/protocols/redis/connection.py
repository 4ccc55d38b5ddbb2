"""A Redis client's connection, and the commands that concern only it and need no store."""

from playground.model import SocketOpened
from playground.protocols.redis import facts
from playground.protocols.redis.commands import COMMANDS
from playground.protocols.redis.plans import Listing, Plan, quoted
from playground.protocols.redis.resp import Refusal, Reply, RequestReader
from playground.serve import Connection, ProtocolError

LONGEST_NAME = 200
NO_TRANSACTIONS = "the playground's stores have no transactions; use a pipeline without MULTI"


class RedisConnection(Connection):
    """`protocol` is the version of RESP that the client has asked for."""

    def __init__(self, opened: SocketOpened) -> None:
        super().__init__(opened)
        self.requests = RequestReader(self.buffer)
        self.protocol = 2
        self.has_begun_work = False
        self._name: bytes | None = None
        self.is_in_transaction = False

    def interpret(self, verb: bytes, arguments: list[bytes], now: int = 0) -> Reply | Plan | Listing:
        """The reply to a command in capitals, or what the store has to do for it. Raises Refusal and ProtocolError.

        `now` is the Unix time (us).
        """
        if verb in (b"POST", b"HOST:"):
            raise ProtocolError("this is HTTP")  # Otherwise any web page could write to the store.
        if (self.is_in_transaction and verb != b"RESET") or verb == b"MULTI":
            return self._refuse_transaction(verb)
        if verb in facts.OWN_COMMANDS:
            return self._own(verb, arguments, now)
        if verb not in COMMANDS:
            raise Refusal(f"ERR {_why_not(verb, arguments)}")
        command = COMMANDS[verb]
        if not command.least <= len(arguments) <= command.most:
            raise Refusal(f"ERR wrong number of arguments for {quoted(verb.lower())} command")
        return command.plan(*arguments)

    def _refuse_transaction(self, verb: bytes) -> Reply:
        """A client sends a transaction in one piece. Its commands must not be carried out one by one instead."""
        self.is_in_transaction = verb not in (b"EXEC", b"DISCARD")
        if self.is_in_transaction:
            return Refusal(f"ERR {NO_TRANSACTIONS}. Nothing is carried out until EXEC or DISCARD")
        return Refusal(f"EXECABORT {NO_TRANSACTIONS}") if verb == b"EXEC" else "OK"

    def _own(self, verb: bytes, arguments: list[bytes], now: int) -> Reply:
        match verb, *(argument.upper() for argument in arguments):
            case [b"PING"]:
                return "PONG"
            case [b"PING" | b"ECHO", _]:
                return arguments[0]
            case [b"HELLO", *_]:
                return self._hello(arguments)
            case [b"CLIENT", b"SETINFO", b"LIB-NAME", _]:
                if self._name is None and _is_name(arguments[2]):
                    self.client = arguments[2].decode() or self.client
                return "OK"
            case [b"QUIT", *_] | [b"SELECT", b"0"] | [b"CLIENT", b"SETINFO", _, _]:
                return "OK"
            case [b"CLIENT", b"SETNAME", _]:
                self._rename(arguments[1])
                return "OK"
            case [b"CLIENT", b"GETNAME"]:
                return self._name
            case [b"CLIENT", b"ID"]:
                return self.number
            case [b"RESET"]:
                self.protocol = 2
                self._name = None
                self.is_in_transaction = False
                return "RESET"
        return self._about_server(verb, arguments, now)

    def _about_server(self, verb: bytes, arguments: list[bytes], now: int) -> Reply:
        match verb, *(argument.upper() for argument in arguments):
            case [b"CONFIG", b"GET", *_]:
                return facts.configuration(arguments[1:])
            case [b"COMMAND", *words]:
                return facts.commands(words)
            case [b"INFO", *names]:
                return facts.info(self.server, names)
            case [b"ROLE"]:
                return [b"master", 0, []]
            case [b"TIME"]:
                return [b"%d" % each for each in divmod(now, 1_000_000)]
        return Refusal(f"ERR {_why_not(verb, arguments)}")

    def _rename(self, name: bytes) -> None:
        if not _is_name(name):
            raise Refusal(
                f"ERR Client names cannot contain spaces, newlines or special characters, or over {LONGEST_NAME} bytes."
            )
        self._name = name or None
        self.client = name.decode() or self.client

    def _hello(self, arguments: list[bytes]) -> Reply:
        if arguments and arguments[0] not in (b"2", b"3"):
            return Refusal("NOPROTO unsupported protocol version")
        self._take_options(arguments[1:])
        self.protocol = int(arguments[0]) if arguments else self.protocol
        return {
            b"server": b"redis", b"version": facts.VERSION, b"proto": self.protocol, b"id": self.number,
            b"mode": b"standalone", b"role": b"master", b"modules": [],
        }  # fmt: skip

    def _take_options(self, words: list[bytes]) -> None:
        """Take those of HELLO. The only user is `default`, who has no password. Raises Refusal."""
        at = 0
        while at < len(words):
            match words[at].upper(), *words[at + 1 : at + 3]:
                case [b"SETNAME", name, *_]:
                    self._rename(name)
                    at += 2
                case [b"AUTH", b"default", _]:
                    at += 3
                case [b"AUTH", _, _]:
                    raise Refusal("WRONGPASS invalid username-password pair or user is disabled.")
                case _:
                    raise Refusal(f"ERR Syntax error in HELLO option {quoted(words[at])}")


def _is_name(name: bytes) -> bool:
    return len(name) <= LONGEST_NAME and all(0x21 <= each <= 0x7E for each in name)


def _why_not(verb: bytes, arguments: list[bytes]) -> str:
    match verb, len(arguments):
        case b"SELECT", 1:
            return "DB index is out of range"
        case b"AUTH", _:
            return "AUTH called without any password configured: the playground has no authentication"
        case ((b"CLIENT" | b"CONFIG"), count) if count:
            return f"unknown subcommand or wrong number of arguments for {quoted(arguments[0])}"
        case _ if verb in facts.OWN_COMMANDS:
            return f"wrong number of arguments for {quoted(verb.lower())} command"
        case _:
            return f"unknown command {quoted(verb)}; the playground's stores have {b' '.join(COMMANDS).decode()}"
