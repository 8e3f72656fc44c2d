"""The package's imports form layers. Those for type checkers count too, which pylint's cyclic-import ignores."""

import ast
import graphlib
import importlib.util
from pathlib import Path

SOURCE = Path(__file__).parent.parent / "src"

# Lowest first, above all modules that are not named. A module may import its own layer and lower layers.
LAYERS = [["_worker", "django._connections"], ["_clients", "_command"], ["", "__main__"], ["testing", "django"]]


def read_imports() -> dict[str, set[str]]:
    """Returns the package's modules, each with those that it imports."""
    paths = {".".join(path.relative_to(SOURCE).with_suffix("").parts): path for path in SOURCE.rglob("*.py")}
    modules = {name.removesuffix(".__init__") for name in paths}
    imports: dict[str, set[str]] = {}
    for name, path in paths.items():
        found = imports[name.removesuffix(".__init__")] = set()
        for node in ast.walk(ast.parse(path.read_text("utf-8"))):
            if isinstance(node, ast.ImportFrom):
                base = importlib.util.resolve_name("." * node.level + (node.module or ""), name.rpartition(".")[0])
                found |= {child if (child := f"{base}.{each.name}") in modules else base for each in node.names}
        found &= modules
    return imports


def layer_of(module: str) -> int:
    path = module.partition(".")[2]
    layers = (index for index, names in enumerate(LAYERS) for name in names if f"{path}.".startswith(f"{name}."))
    return next(layers, -1)


def test_no_modules_import_each_other() -> None:
    order = list(graphlib.TopologicalSorter(read_imports()).static_order())  # It raises an error that names a cycle.

    assert order.index("schedclient._transport") < order.index("schedclient._worker.lease")


def test_no_module_imports_a_higher_layer() -> None:
    imports = [(module, other) for module, others in read_imports().items() for other in others]

    assert [(module, other) for module, other in imports if layer_of(other) > layer_of(module)] == []
