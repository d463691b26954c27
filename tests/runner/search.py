"""`tests/run --long`: searches for bugs with new seeds, in rotation, and keeps tests/results.md up to date."""

import argparse
import os

from . import catalog, results, run


class Search(run.Run):
    def __init__(self, *arguments) -> None:
        super().__init__(*arguments)
        self.commit = results.current_commit()

    def choose(self, tests: list[catalog.Test], options: argparse.Namespace) -> list[catalog.Test]:
        """What has waited longest runs first. The committed table stands in for a record that another machine has."""
        table = results.Results()
        return sorted(super().choose(tests, options),
                      key=lambda test: max(self.record.last_run(test.name), table.last_passed(test.name)))

    def _commit(self) -> str:
        """Ends with "+" if the checkout has changed since the run began."""
        return self.commit if results.current_commit() == self.commit else f"{self.commit.rstrip('+')}+"

    def ended(self, one: run.Running, outcome: str | None) -> None:
        test = one.test
        failures = results.failed_seeds(test.name, self._commit(), one.process.output())
        if outcome == "failed" and not failures:
            seed = f"SEED={os.environ['SEED']} " if "$SEED" in test.command else ""
            failures = [results.Failure(test.name, self._commit(), results.SAFETY, f"`{seed}tests/long {test.name}`",
                                        "not analysed")]
        if failures:
            results.Results().add_failures(failures)
            print(f"    {results.FILE} lists this as open", flush=True)
        elif outcome == "passed" and self.is_recorded:
            results.Results().add_pass(test.name, self._commit(), test.extent)
