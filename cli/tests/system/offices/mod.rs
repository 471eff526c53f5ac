//! The offices demo: one cluster of nine processes is partitioned and rejoined, and then loses an office. The cluster
//! is slow to start, so the steps are functions in the submodules rather than separate tests.

mod births;
mod branches;
mod cut_off;
mod demonstration;
mod rescue;

use crate::harness::Cluster;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn offices_work_through_a_partition_and_survive_office_loss() {
    let cluster = Cluster::offices();
    let visitors = cut_off::visitors_come(&cluster).await;
    demonstration::all_three_talk_in_one_room(&cluster);
    births::rooms_begin_where_they_are_wanted(&cluster);
    branches::a_room_within_reach_gets_no_branch(&cluster).await;

    cluster.dev(&["cut", "bangalore"]);
    demonstration::both_sides_talk_on(&cluster).await;
    cut_off::people_come_in_and_work(&cluster, &visitors).await;
    cut_off::the_brake_counts_in_the_office(&visitors).await;
    cut_off::a_backup_says_why_it_fails(&cluster);
    cut_off::it_takes_away_and_gives_nothing(&cluster, &visitors).await;
    births::colleagues_begin_rooms_in_the_cut(&cluster);
    let branch = branches::both_sides_read_the_other_and_bangalore_branches(&cluster).await;

    demonstration::the_join_finds_all_that_was_acked(&cluster);
    cut_off::the_rejoin_settles_both_sides(&cluster, &visitors).await;
    branches::the_origin_links_to_its_branch(&cluster, &branch).await;

    let witnesses = rescue::somebody_follows_bangalore(&cluster).await;
    let direct = births::direct_room(&cluster, "carol", "dave");
    demonstration::a_fire_leaves_nothing(&cluster);
    rescue::two_operators_bring_its_rooms_back(&cluster, witnesses).await;
    births::a_rescued_shard_keeps_its_ids_and_gives_new_rooms_others(&cluster, &direct);
}
