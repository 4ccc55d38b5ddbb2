"""What led to what in a run: the graph of causes, the answer to "why?", and space-time diagrams.

Start with `graph`, which replays a stretch of a run and links its turns. `why` finds the point to explain, if
necessary with `probes` and `sampling`, and `chains` walks back from it. `summary` shortens the answer, and `diagram`
draws it. `stretch` chooses the keyframe from which the screen traces.

A run records no causes, so all of this costs nothing until somebody asks. Nothing here imports a system.
"""

# mypy: implicit-reexport
lazy from .absence import absences, delayed_by, first_of_series, lost_by
lazy from .chains import is_repair
lazy from .diagram import Diagram, as_perfetto, as_shiviz, as_svg
lazy from .evidence import supporting_receipts
lazy from .graph import Flight, Graph, Point, clocks
lazy from .in_force import active_faults, is_needless, parts_of
lazy from .latest_change import find_latest_change
lazy from .replicas import LATER
lazy from .roles import DOWN, PAUSED, Roles
lazy from .sampling import Samples, is_about_state
lazy from .sentences import completion_words, request_words
lazy from .stretch import Question, explained, graph_of
lazy from .summary import Reason, Weight, fault_words, is_routine, trigger_words
lazy from .why import ROLE, Explanation, explain_subject, of_event, of_line, of_role, of_violation
