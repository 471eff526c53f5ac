"""Adapts Schemathesis to Hansard: fills in ids that exist, and keeps generated calls from disabling the cluster."""

import functools
import json
import re
import zlib
from typing import Any

import schemathesis
from fixtures import AUDITOR, OPERATOR, Cluster, Json, Objects
from schemathesis import Case, CheckContext, HookContext, Response
from schemathesis.core.failures import Failure
from schemathesis.openapi.checks import RejectedPositiveData

# The fields in which a random string names nothing, so that the request would be refused at the first check.
IDS = {"requestId", "room", "person", "other", "auditor", "case", "hook"}
# The decoder's errors for numbers that JSON Schema cannot exclude: an integer outside the range of its `format`, and an
# enum's number written as `1.0`.
BAD_NUMBER = re.compile(
    "number too (large|small) to fit|out of range integral type|float value out of range"
    r"|floating point `-?\d+\.0`, expected a string or integer"
)


def operation_id(case: Case) -> str:
    return case.operation.definition.raw["operationId"]


def fill_in(objects: Objects, values: Json, fields: list[str]) -> Json:
    """Gives acceptable values to absent fields and to ids. A quarter of the requests stay as they were generated."""
    if values and zlib.crc32(json.dumps(values, default=str).encode()) % 4 == 0:
        return values
    wanted = [field for field in fields if field not in values or field in IDS and isinstance(values[field], str)]
    return values | {field: value for field in wanted if (value := objects.value(field)) is not None}


def install(cluster: Cluster, document: Json) -> dict[str, bool]:
    """Registers the hooks. Returns a table that records whether each operation that is called has ever succeeded."""
    schemas = document["components"]["schemas"]
    objects = functools.cache(functools.partial(Objects, cluster))
    credentials = [f"Bearer {cluster.token(caller)}" for caller in (OPERATOR, AUDITOR)]
    add_shards_id = cluster.request_id()
    outcomes: dict[str, bool] = {}

    schemathesis.serializer.alias("application/offset+octet-stream", "application/octet-stream")

    @schemathesis.hook
    def before_load_schema(_: HookContext, raw_schema: Json) -> None:
        # Clients must tolerate new fields, but a router must not send a field that its own description lacks.
        for schema in raw_schema["components"]["schemas"].values():
            if "properties" in schema:
                schema["additionalProperties"] = False

    @schemathesis.hook
    def before_call(_: HookContext, case: Case, kwargs: dict[str, Any]) -> None:
        name = operation_id(case)
        if case.path_parameters and case.meta.generation.mode.is_positive:
            case.path_parameters = fill_in(objects(name), {}, list(case.path_parameters))
        if f"{name}Request" not in schemas or not isinstance(case.body, dict):
            return
        body = fill_in(objects(name), case.body, list(schemas[f"{name}Request"]["properties"]))
        if name == "AddShards" and isinstance(body.get("requestId"), str):
            # Hundreds of shards would overload the machine. With one request id, only one call adds any.
            body = body | {"requestId": add_shards_id}
            if str(body.get("count")).isdecimal() and 1 < int(body["count"]) <= 1_024:
                body["count"] = 1
        case.body = body

    @schemathesis.hook
    def after_call(_: HookContext, case: Case, response: Response) -> None:
        name, succeeded = operation_id(case), response.status_code < 300
        outcomes[name] = outcomes.get(name, False) or succeeded
        if succeeded and name == "PublishNotice":
            # Until the callers accept the notice, nearly all their calls are refused.
            cluster.accept_notice()

    @schemathesis.hook
    def filter_failure(_: HookContext, failure: Failure, case: Case, response: Response) -> bool:
        # The schemas describe ProtoJSON, not the rules of rooms. A request that matches its schema may be refused with
        # a reason, but never because the router cannot decode it.
        if isinstance(failure, RejectedPositiveData) and response.status_code in (400, 413) and response.content:
            status = response.json()
            undecodable = status["details"][0].get("metadata", {}).get("field") == "body"
            return undecodable and not BAD_NUMBER.search(status["message"])
        return True

    @schemathesis.check
    def callers_keep_access(_: CheckContext, response: Response, case: Case) -> None:
        if response.request.headers.get("authorization") in credentials:
            assert response.status_code != 401, "an earlier request has locked out the caller"

    return outcomes
