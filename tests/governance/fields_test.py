#!/usr/bin/env python3
"""Tests that the static check notices each kind of mistake."""

import unittest

import fields
import protos

SOURCE = """
service Polls { rpc Ask(stream AskRequest) returns (AskResponse); }
message AskRequest {
  // string comment = 9;
  message Choice { optional string text = 1; Choice next = 2; }
  enum Mode { MODE_UNSPECIFIED = 0; }
  repeated Choice choices = 1;
  map<string, uint32> weights = 2;
  map<uint32, Choice> numbered = 3;
  oneof extra { bytes picture = 4 [deprecated = true]; google.protobuf.Any other = 5; }
  Mode mode = 6;
  uint64 seq = 7;
}
message AskResponse { string id = 1; }
"""


class FieldsTest(unittest.TestCase):
    def test_finds_nested_fields_maps_and_foreign_types(self) -> None:
        schema = protos.Schema()
        schema.add(SOURCE)
        names = ["choices.text", "weights", "numbered.text", "picture", "other"]
        self.assertEqual(schema.inputs(), {f"AskRequest.{name}" for name in names})

    def test_reports_each_kind_of_mistake(self) -> None:
        declaration = {"content": {"A": ["good", "undriven"]}, "id": {"A": ["*", "twice", "twice", "id"]}, "typo": {}}
        inputs = {"A.good", "A.undriven", "A.twice", "A.id", "A.new"}
        found = [problem.split()[0] for problem in fields.problems(declaration, inputs, {"A.good", "A.id"})]
        self.assertEqual(found, ["typo", "A.new", "A.*", "A.twice", "A.undriven", "A.id"])


if __name__ == "__main__":
    unittest.main()
