use hansard_domain::meta::ShardPlace;
use hansard_proto::cluster::v1::FoundMessage;

use super::*;

const TIMEOUT: Duration = Duration::from_secs(5);

/// A node at Denver, in a cluster whose four shards have ids that repeat the bytes 1 to 4.
struct Cluster {
    workers: Arc<SearchWorkers>,
    view: MetaView,
}

#[derive(Clone, Copy)]
enum Behaviour {
    Answers,
    Disconnects,
    Hangs,
}

fn indexed(shards: &[u8]) -> IndexedShards {
    IndexedShards { shards: shards.iter().map(|byte| vec![*byte; 16].into()).collect() }
}

impl Cluster {
    fn new() -> Self {
        let shards = (1..=4).map(|byte| ShardPlace::new(ShardId::from_bytes([byte; 16]), &[1])).collect();
        Self { workers: Arc::default(), view: MetaView { shards, ..MetaView::default() } }
    }

    /// Connects a worker that finds one hit in each shard that it searches. `None` stands for an older worker, which
    /// searches all shards.
    fn connect(&self, name: &str, site: &str, shards: Option<&[u8]>, behaviour: Behaviour) -> Arc<SearchWorker> {
        let (worker, site, indexed) = (name.to_owned(), site.to_owned(), shards.map(indexed));
        let hello = AnswerSearchesRequest { worker, site, indexed, searched_us: 1, ..Default::default() };
        let (worker, mut queries) = self.workers.open(&hello).unwrap();
        self.workers.handle_message(&worker, hello);
        let (workers, own) = (self.workers.clone(), worker.clone());
        tokio::spawn(async move {
            while let Some(query) = queries.recv().await {
                let searched =
                    if own.is_older() { vec![1, 2, 3, 4] } else { query.shards.iter().map(|id| id[0]).collect() };
                let hit = |shard: u8| FoundMessage {
                    key: vec![shard].into(),
                    room: own.name.clone().into(),
                    ..Default::default()
                };
                let messages = searched.into_iter().rev().map(hit).collect();
                let found = Found { messages, in_scope: query.looking.is_some(), ..Found::default() };
                let answer = AnswerSearchesRequest {
                    id: query.id,
                    answer: Some(WorkerAnswer::Found(found)),
                    ..Default::default()
                };
                match behaviour {
                    Behaviour::Answers => workers.handle_message(&own, answer),
                    Behaviour::Disconnects => workers.close(&own),
                    Behaviour::Hangs => {}
                }
            }
        });
        worker
    }

    /// Returns the names of the workers that found the hits, from the last shard to the first, and whether the result
    /// is incomplete.
    async fn search(&self, looking: Option<Looking>) -> Result<(String, bool), Status> {
        let (person, search) = (Bytes::from_static(&[7; 16]), Search::default());
        let found = self.workers.search(&self.view, "denver", &person, &search, looking, TIMEOUT).await?;
        let names: Vec<_> = found.messages.iter().map(|hit| String::from_utf8_lossy(&hit.room)).collect();
        Ok((names.join(" "), found.incomplete))
    }
}

#[tokio::test]
async fn search_tries_local_site_first_then_falls_back() {
    let cluster = Cluster::new();
    assert!(status::has_reason(&cluster.search(None).await.unwrap_err(), reason::SEARCH_UNAVAILABLE));
    let far = cluster.connect("far", "boston", Some(&[1, 2, 3, 4]), Behaviour::Answers);
    cluster.connect("even", "denver", Some(&[2, 4]), Behaviour::Answers);
    let odd = cluster.connect("odd", "denver", Some(&[1, 3]), Behaviour::Disconnects);
    assert_eq!(cluster.search(None).await, Ok(("even far even far".to_owned(), false)));
    assert_eq!(odd.last_query_id.load(Ordering::Relaxed), 1, "the nearby worker was tried");
    assert!(far.waiting.lock().is_empty() && odd.waiting.lock().is_empty());
}

#[tokio::test]
async fn missing_part_makes_a_search_incomplete_and_fails_an_audit_search() {
    let cluster = Cluster::new();
    assert_eq!(cluster.workers.uncovered_shards(&cluster.view), None, "search is not in use");
    let odd = cluster.connect("odd", "denver", Some(&[1, 3]), Behaviour::Answers);
    assert_eq!(cluster.search(None).await, Ok(("odd odd".to_owned(), true)));
    let refused = cluster.search(Some(Looking::default())).await.unwrap_err();
    assert!(status::has_reason(&refused, reason::SEARCH_UNAVAILABLE) && refused.message.contains("2 of 4 shards"));
    assert_eq!(cluster.workers.uncovered_shards(&cluster.view), Some(2));

    cluster.connect("even", "boston", Some(&[2]), Behaviour::Answers);
    assert_eq!(cluster.search(None).await, Ok(("odd even odd".to_owned(), true)), "no worker has the newest shard");
    let report = AnswerSearchesRequest { indexed: Some(indexed(&[1, 3, 4])), ..Default::default() };
    cluster.workers.handle_message(&odd, report);
    assert_eq!(cluster.search(Some(Looking::default())).await, Ok(("odd odd even odd".to_owned(), false)));
    assert_eq!(cluster.workers.uncovered_shards(&cluster.view), Some(0));
}

#[test]
fn search_of_named_rooms_needs_only_their_shards() {
    let view = MetaView { slots: vec![2], ..Cluster::new().view };
    let needed = |rooms: &[u8]| {
        let search = Search { rooms: rooms.iter().map(|byte| vec![*byte; 16].into()).collect(), ..Search::default() };
        shards_to_search(&view, &search).iter().map(|shard| shard.as_bytes()[0]).collect::<Vec<_>>()
    };
    assert_eq!(needed(&[0]), [3]);
    assert_eq!(needed(&[]), [1, 2, 3, 4]);
    assert_eq!(needed(&[0, 0xff]), [1, 2, 3, 4], "a room's shard is unknown");
}

#[tokio::test(start_paused = true)]
async fn hanging_part_leaves_time_for_the_results_of_the_others() {
    let (cluster, started) = (Cluster::new(), Instant::now());
    cluster.connect("odd", "denver", Some(&[1, 3]), Behaviour::Answers);
    cluster.connect("even", "denver", Some(&[2, 4]), Behaviour::Hangs);
    assert_eq!(cluster.search(None).await, Ok(("odd odd".to_owned(), true)));
    assert!(started.elapsed() < TIMEOUT);
}

#[tokio::test]
async fn older_worker_answers_for_all_shards_until_one_is_added() {
    let mut cluster = Cluster::new();
    cluster.connect("odd", "denver", Some(&[1, 3]), Behaviour::Answers);
    cluster.connect("old", "boston", None, Behaviour::Answers);
    assert_eq!(cluster.search(None).await, Ok(("old old old old".to_owned(), false)));
    let added = ShardId::from_bytes([5; 16]);
    cluster.view.forming.insert(added, ShardPlace::new(added, &[]));
    assert_eq!(cluster.search(None).await, Ok(("odd odd".to_owned(), true)));
}

#[tokio::test]
async fn lag_is_reported_for_a_stopped_part_but_not_for_a_replaced_one() {
    let cluster = Cluster::new();
    let connect = |name: &str| cluster.connect(name, "denver", Some(&[1]), Behaviour::Answers);
    let reported = || cluster.workers.searched_us().into_keys().collect::<Vec<_>>();
    let (unsplit, other, _first, second) = (connect("a"), connect("b"), connect("a#0/2"), connect("a#1/2"));
    assert_eq!(reported(), ["a", "a#0/2", "a#1/2", "b"]);
    for worker in [unsplit, other, second] {
        cluster.workers.close(&worker);
    }
    assert_eq!(reported(), ["a#0/2", "a#1/2", "b"]);
}
