//! `hansard load users --find-limit`: runs a scenario at the sizes that a [`LimitSearch`] chooses.

use anyhow::{Context, Result, ensure};

use super::{Interrupted, Interrupts, Measured, publish, run_once};
use crate::{
    args::Output,
    results::LimitSearch,
    users::{
        args::UsersArgs,
        link,
        scenario::{MAX_USERS, Scenario, Source},
    },
};

/// The default maximum, as a multiple of the first size.
const DEFAULT_GROWTH: u32 = 100;

/// Returns whether a size held and no run violated a guarantee. After a signal or an error, it outputs the result so
/// far and then returns the error.
pub(super) async fn find(args: &UsersArgs, source: &Source, interrupts: &mut Interrupts) -> Result<bool> {
    let scenario = source.read()?;
    let first = scenario.people();
    let maximum = args.max_users.unwrap_or(first.saturating_mul(DEFAULT_GROWTH).min(MAX_USERS));
    ensure!(
        !scenario.thresholds.is_empty(),
        "--find-limit needs a scenario with thresholds, such as thresholds = [\"delivery.p99 < 250ms\"]"
    );
    ensure!(
        (first..=MAX_USERS).contains(&maximum),
        "--max-users must be between the first size ({first} users, set by --count and --sockets) and {MAX_USERS}"
    );
    // A ready file describes processes on this machine.
    let is_local = args.dev || args.ready_file.is_some();
    let local_cores = std::thread::available_parallelism().ok().filter(|_| is_local).map(usize::from);
    let report = |line: String| (!args.quiet).then(|| eprintln!("hansard: {line}"));

    let mut search = LimitSearch::new(first, maximum, args.precision);
    let searching = async {
        while let Some(users) = search.next_size() {
            report(format!("trying {users} users"));
            let conclude = |Measured { results, utilisation, completion }| match completion {
                // Overload can abort a run, but the first run more likely has a wrong setting.
                Err(error) if (error.is::<Interrupted>() || !search.has_held()) && !results.has_violations() => {
                    Err(error)
                }
                _ => Ok(report(search.add(users, results, &utilisation, local_cores).to_string())),
            };
            let outcome = run_once(args, resized(source, &scenario, users)?, interrupts, conclude).await;
            outcome.with_context(|| format!("the search ended at {users} users"))?;
        }
        anyhow::Ok(())
    };
    let completion = searching.await;
    let text = if args.output == Output::Json { search.json() } else { search.to_string() };
    publish(&text, search.main_results(), args)?;
    completion.map(|()| search.passed())
}

/// Returns the scenario for this many users, with the same share of them on WebSockets. The users get new accounts,
/// because on an existing cluster they would otherwise also be in the rooms of all earlier sizes.
fn resized(source: &Source, scenario: &Scenario, users: u32) -> Result<Source> {
    let sockets = (u64::from(users) * u64::from(scenario.sockets()) / u64::from(scenario.people())) as u32;
    let account_suffix = format!("-{:08x}", u32::from_le_bytes(link::random()?));
    Ok(Source { count: Some(users - sockets), sockets: Some(sockets), account_suffix, ..source.clone() })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::users::plan::Plan;

    #[test]
    fn resized_scenario_keeps_its_share_of_sockets_and_has_new_accounts() {
        let source = Source { count: Some(30), sockets: Some(10), ..Source::find("peak-hour").unwrap() };
        let plan = |users| Plan::new(resized(&source, &source.read().unwrap(), users).unwrap().read().unwrap(), 1);
        let (first, larger) = (plan(40), plan(101));
        assert_eq!([&first, &larger].map(|plan| (plan.scenario.count, plan.scenario.sockets())), [(30, 10), (76, 25)]);
        assert_ne!(first.account(0), larger.account(0));
        assert_eq!(Plan::new(source.read().unwrap(), 1).account(0), "load-0");
    }
}
