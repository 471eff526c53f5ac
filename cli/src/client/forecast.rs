//! `hansard cluster forecast`: projects storage use and cost over several years from the measured growth.

use chrono::Utc;
use clap::Args;
use hansard_client::v1::{ShardArchive, ShardMeasures};
use hansard_files::Size;
use serde_json::{Value, json};

use crate::output::{Output, print, render};
use crate::settings::worker::open_file_store;

const SECONDS_PER_YEAR: f64 = 365.0 * 86_400.0;

/// A measurement period shorter than this many seconds is too short for a reliable yearly forecast.
const MIN_RELIABLE_SECONDS: u64 = 7 * 86_400;

/// The size of a search index per entry, in bytes. It was measured for messages; other entries have fewer words.
const INDEX_BYTES: f64 = 108.0;

/// The bytes that stay on each replica's disk for an archived entry.
const ARCHIVED_BYTES: f64 = 10.0;

/// The number of bytes that `--price` refers to.
const GB: f64 = 1e9;

#[derive(Debug, Args)]
pub(crate) struct ForecastArgs {
    /// The number of years to forecast.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..=100))]
    years: u32,
    /// Your storage price per GB (10^9 bytes) per month, such as 0.08. Adds a cost estimate in the same currency.
    #[arg(long, value_name = "MONEY", value_parser = parse_price)]
    price: Option<f64>,
    /// Also measure the routers' file store: a directory, or s3://BUCKET/PREFIX?region=REGION. A large store takes
    /// minutes.
    #[arg(long, value_name = "PLACE")]
    files: Option<String>,
    /// The number of search indexes. One per site is enough.
    #[arg(long, default_value_t = 1, value_name = "NUMBER", value_parser = clap::value_parser!(u32).range(0..=1_000))]
    indexes: u32,
    /// The number of full backups that you keep. Daily backups kept for 30 days make 31.
    #[arg(long, default_value_t = 31, value_name = "NUMBER", value_parser = clap::value_parser!(u32).range(0..=10_000))]
    backups: u32,
    /// The number of history stores, if history is archived.
    #[arg(long, default_value_t = 2, value_name = "NUMBER", value_parser = clap::value_parser!(u32).range(1..=100))]
    archive_copies: u32,
}

fn parse_price(text: &str) -> Result<f64, String> {
    let price = text.parse().ok().filter(|price| (0.0..1e9).contains(price));
    price.ok_or_else(|| "expected a price per GB per month, such as 0.08".to_owned())
}

/// Returns the average size of an entry on each replica's disk, in bytes, including its indexes.
fn entry_bytes(shard: &ShardMeasures) -> f64 {
    shard.bytes as f64 / shard.entries.max(1) as f64
}

/// Returns the number of entries added per year at the recent rate.
fn year_entries(shard: &ShardMeasures) -> f64 {
    shard.recent_entries as f64 / shard.recent_seconds.max(1) as f64 * SECONDS_PER_YEAR
}

/// Returns a shard's archive if it has entries. The shard is then assumed to archive as many entries as it adds.
fn active_archive(shard: &ShardMeasures) -> Option<ShardArchive> {
    shard.archive.filter(|archive| archive.entries > 0)
}

/// Returns the bytes added per year to each replica's disk at the recent rate.
fn year_bytes(shard: &ShardMeasures) -> f64 {
    year_entries(shard) * if active_archive(shard).is_some() { ARCHIVED_BYTES } else { entry_bytes(shard) }
}

/// Returns the bytes added per year to each history store at the recent rate.
fn year_archive_bytes(shard: &ShardMeasures) -> f64 {
    active_archive(shard)
        .map_or(0.0, |archive| year_entries(shard) * archive.live_bytes as f64 / archive.entries as f64)
}

#[derive(Debug)]
struct ClusterTotals {
    people: u64,
    rooms: u64,
    /// The size of one copy of all shards.
    bytes: f64,
    bytes_on_disks: f64,
    year_bytes: f64,
    /// The yearly growth of all replicas together.
    year_bytes_on_disks: f64,
    measured_seconds: u64,
    index: StorageUse,
    /// The use of one history store, if any shard has objects there.
    archive: Option<StorageUse>,
}

/// The current size and yearly growth of one category of stored data, such as backups.
#[derive(Clone, Copy, Debug, Default)]
struct StorageUse {
    bytes: f64,
    year_bytes: f64,
}

impl StorageUse {
    fn times(self, copies: u32) -> Self {
        Self { bytes: self.bytes * f64::from(copies), year_bytes: self.year_bytes * f64::from(copies) }
    }

    fn plus(self, other: Self) -> Self {
        Self { bytes: self.bytes + other.bytes, year_bytes: self.year_bytes + other.year_bytes }
    }

    fn bytes_after(self, years: u32) -> f64 {
        self.bytes + self.year_bytes * f64::from(years)
    }

    /// Returns the total cost over `years`, charging each month for the size in that month.
    fn cost(self, years: u32, price: f64) -> f64 {
        f64::midpoint(self.bytes, self.bytes_after(years)) / GB * price * 12.0 * f64::from(years)
    }
}

/// Returns the stored data by category. `files` is the usage of the file store, if it was measured.
fn parts(sum: &ClusterTotals, files: Option<StorageUse>, args: &ForecastArgs) -> Vec<(&'static str, StorageUse)> {
    let (record, one_copy) = (
        StorageUse { bytes: sum.bytes_on_disks, year_bytes: sum.year_bytes_on_disks },
        StorageUse { bytes: sum.bytes, year_bytes: sum.year_bytes },
    );
    // Backups do not contain attached files, so add a single copy of the file store.
    let backups = one_copy.times(args.backups).plus(files.filter(|_| args.backups > 0).unwrap_or_default());
    let mut parts = vec![("record", record), ("search", sum.index.times(args.indexes))];
    parts.extend(sum.archive.map(|archive| ("archive", archive.times(args.archive_copies))));
    parts.extend(files.map(|files| ("files", files)));
    parts.push(("backups", backups));
    parts
}

/// Measures the size of the file store, and extrapolates its yearly growth from the last `measured_seconds`.
async fn measure_files(location: &str, measured_seconds: u64) -> anyhow::Result<StorageUse> {
    let since_s = Utc::now().timestamp().saturating_sub_unsigned(measured_seconds);
    let Size { bytes, recent_bytes } = open_file_store(location)?.size(since_s).await?;
    let year_bytes = recent_bytes as f64 / measured_seconds.max(1) as f64 * SECONDS_PER_YEAR;
    Ok(StorageUse { bytes: bytes as f64, year_bytes })
}

fn sum(shards: &[ShardMeasures]) -> ClusterTotals {
    let total = |value: &dyn Fn(&ShardMeasures) -> f64| shards.iter().map(value).sum();
    ClusterTotals {
        people: shards.iter().map(|shard| shard.people).sum(),
        rooms: shards.iter().map(|shard| shard.rooms).sum(),
        bytes: total(&|shard| shard.bytes as f64),
        bytes_on_disks: total(&|shard| shard.bytes as f64 * f64::from(shard.replicas)),
        year_bytes: total(&year_bytes),
        year_bytes_on_disks: total(&|shard| year_bytes(shard) * f64::from(shard.replicas)),
        measured_seconds: shards.iter().map(|shard| shard.recent_seconds).max().unwrap_or(0),
        index: StorageUse {
            bytes: total(&|shard| shard.entries as f64) * INDEX_BYTES,
            year_bytes: total(&year_entries) * INDEX_BYTES,
        },
        archive: shards.iter().any(|shard| shard.archive.is_some()).then(|| StorageUse {
            bytes: total(&|shard| shard.archive.map_or(0.0, |archive| archive.stored_bytes as f64)),
            year_bytes: total(&year_archive_bytes),
        }),
    }
}

pub(super) async fn show(output: Output, shards: &[ShardMeasures], args: &ForecastArgs) -> anyhow::Result<()> {
    let sum = sum(shards);
    let files = match &args.files {
        Some(location) => Some(measure_files(location, sum.measured_seconds).await?),
        None => None,
    };
    let parts = parts(&sum, files, args);
    let all = parts.iter().fold(StorageUse::default(), |all, (_, part)| all.plus(*part));
    let (years, cost) = (args.years, |part: StorageUse| args.price.map(|price| part.cost(args.years, price)));
    let yearly_bytes_per = |count: u64| sum.year_bytes / count.max(1) as f64;
    if output == Output::Json {
        let shards = shards.iter().map(|shard| {
            let ShardMeasures { name, rooms, entries, bytes, .. } = shard;
            let year = year_bytes(shard).round();
            json!({"name": name, "rooms": rooms, "entries": entries, "bytes": bytes, "yearBytes": year})
        });
        let parts = parts.iter().map(|(name, part)| {
            let [bytes, year, after] = [part.bytes, part.year_bytes, part.bytes_after(years)].map(f64::round);
            json!({"name": name, "bytes": bytes, "yearBytes": year, "bytesAfter": after, "cost": cost(*part)})
        });
        let all = json!({
            "measuredSeconds": sum.measured_seconds,
            "people": sum.people,
            "rooms": sum.rooms,
            "bytes": sum.bytes,
            "yearBytes": sum.year_bytes.round(),
            "yearBytesOnDisks": sum.year_bytes_on_disks.round(),
            "yearBytesOfPerson": yearly_bytes_per(sum.people).round(),
            "yearBytesOfRoom": yearly_bytes_per(sum.rooms).round(),
            "shards": shards.collect::<Vec<Value>>(),
            "years": years,
            "parts": parts.collect::<Vec<Value>>(),
            "bytesAfter": all.bytes_after(years).round(),
            "cost": cost(all),
        });
        return print::line(&all.to_string());
    }
    let rows = shards.iter().map(|shard| {
        let [taken, entry, year] = [shard.bytes as f64, entry_bytes(shard), year_bytes(shard)].map(format_size);
        vec![shard.name.clone(), shard.rooms.to_string(), shard.entries.to_string(), taken, entry, year]
    });
    render::table(&["shard", "rooms", "entries", "size", "per entry", "yearly growth"], rows)?;
    print::line(&format!(
        "\nAt the rate of the last {:.1} days, one copy of all shards grows by {} a year, and all replicas together \
         by {}.",
        sum.measured_seconds as f64 / 86_400.0,
        format_size(sum.year_bytes),
        format_size(sum.year_bytes_on_disks)
    ))?;
    print::line(&format!(
        "That is {} for each of {} users, and {} for each of {} rooms.",
        format_size(yearly_bytes_per(sum.people)),
        sum.people,
        format_size(yearly_bytes_per(sum.rooms)),
        sum.rooms
    ))?;
    print::line("")?;
    let total_row = ("all", all);
    let rows = parts.iter().chain([&total_row]).map(|(name, part)| {
        let sizes = [part.bytes, part.year_bytes, part.bytes_after(years)].map(format_size);
        let cost = cost(*part).map(|cost| format!("{cost:.2}"));
        [(*name).to_owned()].into_iter().chain(sizes).chain(cost).collect()
    });
    let span = if years == 1 { "1 year".to_owned() } else { format!("{years} years") };
    let (after, costs) = (format!("after {span}"), format!("cost over {span}"));
    let headers = ["stored", "now", "yearly growth", &after, &costs];
    render::table(&headers[..headers.len() - usize::from(args.price.is_none())], rows)?;
    print::line(&format!(
        "\nThis includes all replicas of the audit log, {} search indexes, and {} full backups{}.",
        args.indexes,
        args.backups,
        if files.is_some() { " with a copy of the files" } else { "" }
    ))?;
    if sum.archive.is_some() {
        print::line(&format!(
            "The archive is counted in {} history stores. Shards that have archived history are assumed to continue \
             archiving.",
            args.archive_copies
        ))?;
    }
    if files.is_none() {
        print::line("Attached files, often the largest part, are not included. To measure them, pass --files.")?;
    }
    print::line("The forecast does not account for user growth, retention or stored exports.")?;
    if sum.measured_seconds < MIN_RELIABLE_SECONDS {
        print::line("The forecast is more reliable with at least a week of data.")?;
    }
    Ok(())
}

/// Formats a byte count with a binary unit, such as `1.5 KiB`.
pub(super) fn format_size(bytes: f64) -> String {
    let units = ["B", "KiB", "MiB", "GiB", "TiB"];
    let power = if bytes < 1_024.0 { 0 } else { (bytes.log2() / 10.0) as usize }.min(units.len() - 1);
    let digits = usize::from(power > 0);
    format!("{:.digits$} {}", bytes / 1_024f64.powi(power as i32), units[power])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn yearly_growth_is_extrapolated_from_recent_entries() {
        let month = ShardMeasures { replicas: 3, recent_seconds: 30 * 86_400, ..ShardMeasures::default() };
        let meta = ShardMeasures { people: 10, ..month.clone() };
        let rooms = ShardMeasures { entries: 1_000, bytes: 400_000, rooms: 4, recent_entries: 300, ..month };
        let sum = sum(&[meta, rooms]);
        // The shard grows by 10 entries a day, of 400 bytes each.
        assert_eq!((sum.year_bytes.round(), sum.year_bytes_on_disks.round()), (1_460_000.0, 4_380_000.0));
        assert_eq!((sum.people, sum.rooms, sum.measured_seconds), (10, 4, 30 * 86_400));
    }

    #[test]
    fn cost_is_based_on_average_stored_size() {
        let year = 365 * 86_400;
        let shard = ShardMeasures { replicas: 3, entries: 1_000, bytes: 1_000_000_000, ..ShardMeasures::default() };
        let sum = sum(&[ShardMeasures { recent_entries: 1_000, recent_seconds: year, ..shard }]);
        let files = StorageUse { bytes: 5e9, year_bytes: 1e9 };
        let args = ForecastArgs { years: 2, price: None, files: None, indexes: 2, backups: 10, archive_copies: 2 };
        let after =
            |files| parts(&sum, files, &args).into_iter().map(|(name, part)| (name, part.bytes_after(2).round()));
        let with_files = [("record", 9e9), ("search", 648_000.0), ("files", 7e9), ("backups", 37e9)];
        assert_eq!(after(Some(files)).collect::<Vec<_>>(), with_files);
        assert_eq!(after(None).map(|(_, bytes)| bytes).collect::<Vec<_>>(), [9e9, 648_000.0, 30e9]);
        // 6 GB on average, for 24 months.
        assert_eq!(files.cost(2, 0.5).round(), 72.0);
        assert_eq!(["0.08", "-1", "NaN", "1 EUR"].map(|text| parse_price(text).ok()), [Some(0.08), None, None, None]);
    }

    #[test]
    fn stores_grow_instead_of_the_disks_if_history_is_archived() {
        let archive = Some(ShardArchive { entries: 9_000, pages: 50, live_bytes: 2_250_000, stored_bytes: 3_000_000 });
        let year =
            ShardMeasures { replicas: 3, recent_entries: 1_000, recent_seconds: 365 * 86_400, ..Default::default() };
        let archived = ShardMeasures { entries: 10_000, bytes: 450_000, archive, ..year.clone() };
        let sum = sum(&[archived, ShardMeasures { entries: 1_000, bytes: 400_000, ..year }]);
        let args = ForecastArgs { years: 1, price: None, files: None, indexes: 0, backups: 10, archive_copies: 2 };
        let growth: Vec<_> =
            parts(&sum, None, &args).iter().map(|(name, part)| (*name, part.year_bytes.round())).collect();
        // An entry adds 10 bytes to a disk and 250 to a store in the first shard, and 400 to a disk in the second.
        assert_eq!(
            growth,
            [("record", 1_230_000.0), ("search", 0.0), ("archive", 500_000.0), ("backups", 4_100_000.0)]
        );
        assert_eq!(sum.archive.map(|archive| archive.bytes), Some(3e6));
    }

    #[test]
    fn sizes_are_formatted_in_the_largest_fitting_unit() {
        let formatted = [0.0, 1_023.0, 1_536.0, 5e9, 3e15].map(format_size);
        assert_eq!(formatted, ["0 B", "1023 B", "1.5 KiB", "4.7 GiB", "2728.5 TiB"]);
    }
}
