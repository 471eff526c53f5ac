//! Finds and grows the nodes' volumes.

use anyhow::{Context, Result, bail};
use hansard_command::print;
use serde_json::{Value, json};

use crate::api::{Api, CLAIMS, Object, STATEFUL_SETS};
use crate::progress::{Progress, STEP_TIMEOUT};

const REQUEST: &str = "/spec/resources/requests/storage";
const TEMPLATE_REQUEST: &str = "/spec/volumeClaimTemplates/0/spec/resources/requests/storage";

/// Returns the claims of all nodes, including those that were removed.
pub(crate) async fn node_claims(api: &Api) -> Result<Vec<Value>> {
    let mut claims = api.list(CLAIMS).await?;
    claims.retain(|claim| claim.name().starts_with("data-hansard-node-"));
    Ok(claims)
}

/// Refuses StatefulSets that would ignore all existing volumes, and bootstrap an empty cluster.
pub(crate) fn check_layout(sets: &[String], claims: &[Value]) -> Result<()> {
    match claims.first() {
        Some(claim) if !claims.iter().any(|claim| belongs_to(claim, sets)) => bail!(
            "the claim {} holds a node's data, but these values would start empty nodes in {}: `zones` and \
             `office.name` cannot change after the installation",
            claim.name(),
            sets.join(", ")
        ),
        _ => Ok(()),
    }
}

/// Enlarges the claims. Kubernetes refuses to change a StatefulSet's claim template, so this then deletes the
/// StatefulSet without its pods. Helm creates it again, and it adopts them.
pub(crate) async fn grow(api: &Api, sets: &[String], size: &str) -> Result<()> {
    let wanted = bytes(size)?;
    let mut resized = Vec::new();
    for name in sets {
        if let Some(set) = api.get(STATEFUL_SETS, name).await?
            && bytes(set.text(TEMPLATE_REQUEST))? != wanted
        {
            resized.push(set);
        }
    }
    if resized.is_empty() {
        return Ok(());
    }
    let mut progress = Progress::new(STEP_TIMEOUT);
    // Only a bound claim can be expanded.
    let claims = node_claims(api).await?;
    for claim in claims.iter().filter(|claim| belongs_to(claim, sets) && claim.text("/status/phase") == "Bound") {
        let (name, requested) = (claim.name(), claim.text(REQUEST));
        if bytes(requested)? > wanted {
            print::line(&format!("warning: {name} keeps its {requested}, but new volumes get only {size}"))?;
            continue;
        }
        let patch = json!({"spec": {"resources": {"requests": {"storage": size}}}});
        api.patch(CLAIMS, name, &patch).await.with_context(|| {
            format!("cannot grow {name}: its storage class must have allowVolumeExpansion, or set the previous size")
        })?;
        loop {
            let claim = api.get(CLAIMS, name).await?.with_context(|| format!("{name} was deleted"))?;
            if bytes(claim.text("/status/capacity/storage"))? >= wanted {
                break progress.step(&format!("{name} has at least {size}"))?;
            }
            if claim.condition("FileSystemResizePending").is_some() {
                break progress.step(&format!("{name} has {size}, and the kubelet will grow its file system"))?;
            }
            progress.wait_for(&format!("the storage driver to grow {name}")).await?;
        }
    }
    for set in &resized {
        api.delete(STATEFUL_SETS, set, "Orphan").await?;
        progress
            .step(&format!("deleted the StatefulSet {} for Helm to create again; its pods keep running", set.name()))?;
    }
    Ok(())
}

fn belongs_to(claim: &Value, sets: &[String]) -> bool {
    let set = claim.name().strip_prefix("data-").and_then(|pod| pod.rsplit_once('-'));
    set.is_some_and(|(set, _)| sets.iter().any(|name| name == set))
}

/// Parses a Kubernetes quantity. The API server rewrites quantities, so their texts cannot be compared.
fn bytes(quantity: &str) -> Result<u64> {
    let number = quantity.trim_end_matches(|c: char| c.is_ascii_alphabetic());
    let unit = &quantity[number.len()..];
    let power = |units: [&str; 7]| (0..).zip(units).find_map(|(power, name)| (name == unit).then_some(power));
    let factor = power(["", "Ki", "Mi", "Gi", "Ti", "Pi", "Ei"])
        .map(|power| 1024_f64.powi(power))
        .or_else(|| power(["m", "", "k", "M", "G", "T", "P"]).map(|power| 1000_f64.powi(power - 1)));
    let bytes = number.parse::<f64>().ok().zip(factor).map(|(number, factor)| (number * factor).round() as u64);
    bytes
        .filter(|bytes| *bytes > 0)
        .with_context(|| format!("invalid volume size {quantity:?}: use a size such as 50Gi"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantities_are_compared_by_value() {
        for (written, canonical) in
            [("1024Gi", "1Ti"), ("1.5Gi", "1536Mi"), ("5e10", "50G"), ("0.1Gi", "107374182400m")]
        {
            assert_eq!(bytes(written).unwrap(), bytes(canonical).unwrap());
        }
        assert!(bytes("50G").unwrap() < bytes("50Gi").unwrap());
        assert!(["", "Gi", "50GB", "-1Gi"].iter().all(|quantity| bytes(quantity).is_err()));
    }

    #[test]
    fn layout_that_ignores_all_volumes_is_refused() {
        let check = |set: &str, claim: &str| check_layout(&[set.to_owned()], &[json!({"metadata": {"name": claim}})]);
        assert!(check("hansard-node", "data-hansard-node-0").is_ok());
        assert!(check("hansard-node-a", "data-hansard-node-0").is_err());
        assert!(check("hansard-node", "data-hansard-node-a-0").is_err());
        assert!(check_layout(&["hansard-node".to_owned()], &[]).is_ok());
    }
}
