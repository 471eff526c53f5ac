//! Makes room in a full table of password attempts.

use std::collections::HashMap;

/// Removes at least half of the entries: those with the fewest attempts. Trying many other accounts once therefore does
/// not reset the count of an account that is under attack.
pub(super) fn evict_least_tried<K, V>(table: &mut HashMap<K, V>, attempts: impl Fn(&V) -> u32) {
    let mut counts: Vec<u32> = table.values().map(&attempts).collect();
    let (_, median, _) = counts.select_nth_unstable(table.len() / 2);
    table.retain(|_, value| attempts(value) > *median);
}
