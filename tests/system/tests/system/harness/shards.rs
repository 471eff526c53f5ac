//! Adds shards to a running cluster, and sets their weights.

use serde_json::Value;

use super::Cluster;

impl Cluster {
    /// Runs `hansard cluster shards add` with these flags as the operator `who`. Returns the names of the new shards
    /// once they are open and all routers know it.
    pub fn add_shards(&self, who: &str, count: u32, flags: &[&str]) -> Vec<String> {
        let count = count.to_string();
        let args = [&["cluster", "shards", "add", &count, "--output", "json"], flags].concat();
        let added: Value = serde_json::from_str(&self.run(who, 0, &args)).unwrap();
        self.wait_applied();
        serde_json::from_value(added["shards"].clone()).unwrap()
    }

    /// Sets a shard's weight, and waits until all routers know it.
    pub fn set_weight(&self, who: &str, shard: &str, weight: u32) {
        self.run(who, 0, &["cluster", "shards", "weight", shard, &weight.to_string()]);
        self.wait_applied();
    }

    /// Gives all other shards the weight 0, so that new rooms and users go to `shards`.
    pub fn fill_only(&self, who: &str, shards: &[String]) {
        let status: Value =
            serde_json::from_str(&self.run(who, 0, &["cluster", "status", "--output", "json"])).unwrap();
        let names = status["shards"].as_array().unwrap().iter().map(|shard| shard["name"].as_str().unwrap());
        for name in names.filter(|name| *name != "meta" && !shards.iter().any(|kept| kept == name)) {
            self.set_weight(who, name, 0);
        }
    }
}
