"""Tests how scripts/scaling.py judges its figures."""

import unittest

import scaling


class Targets(unittest.TestCase):
    def test_figures_are_flat_only_within_the_spread_in_either_direction(self):
        self.assertEqual(str(scaling.flat_row("CPU", [1000, 1190, 1100], 0)), "| CPU | 1,000 / 1,190 / 1,100 | within 20% | yes |")
        for values in ([100, 110, 121], [121, 110, 100], [0, 0, 0], [-5, -5, -5]):
            self.assertFalse(scaling.flat_row("CPU", values, 0).is_met, values)

    def test_one_unbalanced_cluster_misses_the_target(self):
        self.assertTrue(scaling.busiest_row("disk", [1.0, 1.29]).is_met)
        self.assertFalse(scaling.busiest_row("disk", [1.0, 1.3]).is_met)

    def test_growth_needs_a_passed_load_and_fast_acks(self):
        sizes = {"nodes_before": 3, "nodes_after": 12, "shards_before": 12, "shards_after": 48, "growth_seconds": 60.0}
        report = sizes | {"lost": 0, "duplicated": 0, "reordered": 0, "acked": 9000, "passed": True, "ack_max_ms": 2000.0}
        for change, expected in [({}, [True, True]), ({"lost": 1, "passed": False}, [False, True]), ({"ack_max_ms": 2001.0}, [True, False])]:
            self.assertEqual([row.is_met for row in scaling.growth_rows(report | change)], expected)

    def test_recorded_instruction_counts_are_found_and_flat(self):
        self.assertTrue(scaling.instruction_row(scaling.INSTRUCTIONS.read_text(encoding="utf-8")).is_met)
