"""Fetches jars, and builds and starts Java programs."""

from __future__ import annotations

import subprocess
from collections.abc import Mapping
from pathlib import Path

from real_systems.cluster import CLIENTS

FLAGS = (
    "-XX:TieredStopAtLevel=1",
    "-Xlog:disable",
    "-XX:+UseSerialGC",
    "-XX:-UsePerfData",
    "-Djava.net.preferIPv4Stack=true",
)
"""Several JVMs share few cores, and the duration of a restart is part of some figures, so they must start fast."""
CLASSES = "classes"
ARCHIVE = "classes.jsa"
"""Classes that an earlier JVM has parsed already. It lies beside the jars."""
LOG_TIMES = (
    "-Duser.timezone=UTC",
    "-Dorg.slf4j.simpleLogger.showDateTime=true",
    "-Dorg.slf4j.simpleLogger.dateTimeFormat=yyyy-MM-dd'T'HH:mm:ss.SSSXXX",
)


def fetch_jars(pom: Path, folder: Path) -> None:
    if not folder.exists():
        goal = ["dependency:copy-dependencies", f"-DoutputDirectory={folder}"]
        subprocess.run(["mvn", "--quiet", "--batch-mode", "--file", pom, *goal], check=True)


def compile_into(jars: Path, sources: Path) -> None:
    files = [*CLIENTS.glob("*.java"), *sources.glob("*.java")]
    subprocess.run(["javac", "-proc:none", "-cp", f"{jars}/*", "-d", jars / CLASSES, *files], check=True)


def properties(values: Mapping[str, object]) -> list[str]:
    return [f"-D{name}={value}" for name, value in values.items()]


def java(jars: Path, *words: object, heap: str = "128m", is_client: bool = True) -> list[str]:
    # A JVM can write an archive only if its class path has nothing but jars.
    path = f"{jars}/*:{jars / CLASSES}" if is_client else f"{jars}/*"
    memory = [f"-Xms{heap}", f"-Xmx{heap}"]
    archive = [f"-XX:SharedArchiveFile={jars / ARCHIVE}"] if (jars / ARCHIVE).exists() else []
    return ["java", *FLAGS, *LOG_TIMES, *memory, *archive, "-cp", path, *map(str, words)]


def version_of(artifact: str, jars: Path) -> str:
    return next(jars.glob(f"{artifact}-[0-9]*.jar")).stem.removeprefix(f"{artifact}-")


def java_version() -> str:
    return subprocess.check_output(["java", "--version"], text=True).split()[1]
