"""When the machine itself stood still, so that it isn't taken for baton's doing, nor the other way round."""

import os
import subprocess
import tempfile

import systems

REAL_TIME = ["chrt", "--fifo", "1"]


class Witness:
    """One bench_witness on each processor, from now on. Where real-time priority isn't allowed there is none."""

    def __init__(self):
        self.is_there = subprocess.run([*REAL_TIME, "true"], capture_output=True).returncode == 0
        self.outputs = {}
        for processor in os.sched_getaffinity(0) if self.is_there else []:
            output = tempfile.TemporaryFile(dir="/dev/shm")
            command = ["taskset", "--cpu-list", str(processor), *REAL_TIME, systems.BUILD / "tests/bench/bench_witness"]
            self.outputs[subprocess.Popen(command, stdin=subprocess.PIPE, stdout=output)] = output

    def end(self):
        """For each processor [(began, ended), …], in seconds since 1970."""
        pauses = []
        for process, output in self.outputs.items():
            process.communicate()
            with output:
                output.seek(0)
                pauses.append([tuple(map(float, line.split())) for line in output])
        return pauses
