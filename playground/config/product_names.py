"""Lets settings call a service by its product: `services=["kafka"]` is `services=["broker"]`.

Only what people write is translated, so both give the same run. A service or a plug-in that has such a name keeps it.
"""

from collections.abc import Mapping, Sequence
from typing import Any

from msgspec.structs import replace

from playground.config.real_names import as_setting, key_of, with_requested_services
from playground.config.set_option import value_of
from playground.config.setting_names import meanings_of, why_unmodelled
from playground.model import Spec
from playground.model.catalogue import kind_called, service_called

WORKLOAD = "workload."


def replace_product_names(spec: Spec, settings: Sequence[str]) -> list[str]:
    """The settings with our names for the services. Mistakes stay, for the reader of tables."""
    pairs = [(key_of(setting), value_of(setting.partition("=")[2])) for setting in settings]
    names = ProductNames(spec, dict(pairs))
    found = []
    for setting, (key, value) in zip(settings, pairs, strict=True):
        ours = names.key(key), names.value(key, value)
        found.append(as_setting(*ours) if "=" in setting and ours != (key, value) else setting)
    return found


class ProductNames:
    """What the products' names mean in the cluster that the `asked` values, by key, make of `base`."""

    def __init__(self, base: Spec, asked: Mapping[str, Any]) -> None:
        self._taken = {service.name for service in base.services}
        self._taken |= {key.removesuffix(".kind") for key in asked if key.endswith(".kind")}
        self._spec = with_requested_services(base, {key: self.value(key, value) for key, value in asked.items()})
        self._kinds = {service.name: service.kind for service in self._spec.services}

    def service(self, word: str) -> str:
        """The service that the word stands for, or else the word."""
        return word if self._listed(word) == word else service_called(word, self._kinds)

    def value(self, key: str, value: Any) -> Any:
        """The value with our names, if it is the list of services or the kind of one."""
        if key == "services" and isinstance(value, list):
            return [self._listed(item) if isinstance(item, str) else item for item in value]
        if key.partition(".")[2] == "kind" and isinstance(value, str):
            return kind_called(value)
        return value

    def key(self, key: str) -> str:
        """The key with our name for the service whose setting it is."""
        table = WORKLOAD if key.startswith(WORKLOAD) else ""
        word, _, rest = key.removeprefix(table).partition(".")
        service = self.service(word)
        if not rest or service == word:
            return key
        # Real names may begin with the product too, and `kafka.session.timeout.ms` is not `broker.session.timeout.ms`.
        alone = replace(
            self._spec,
            services=tuple(service_spec for service_spec in self._spec.services if service_spec.name == service),
        )
        ours = f"{table}{service}.{rest}"
        is_real = meanings_of(key, alone) or (why_unmodelled(key, alone) and not meanings_of(ours, alone))
        return key if is_real else ours

    def _listed(self, word: str) -> str:
        return word if word in self._taken else kind_called(word)
