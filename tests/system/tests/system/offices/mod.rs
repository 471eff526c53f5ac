//! The offices demo: one cluster of nine processes is partitioned and rejoined, and then loses an office. The cluster
//! is slow to start, so the steps are functions in the submodules rather than separate tests.

mod branches;
mod dev_commands;
mod failover;
mod isolation;
mod provider_logout;
mod room_placement;

use crate::harness::Cluster;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn offices_work_through_a_partition_and_survive_office_loss() {
    let cluster = Cluster::offices();
    let visitors = isolation::connect_visitors(&cluster).await;
    dev_commands::all_offices_share_a_room(&cluster);
    room_placement::rooms_start_in_the_requested_office(&cluster);
    branches::reachable_room_cannot_be_branched(&cluster).await;

    cluster.dev(&["cut", "bangalore"]);
    dev_commands::both_sides_keep_sending(&cluster).await;
    isolation::users_sign_in_and_work(&cluster, &visitors).await;
    isolation::throttle_works_in_isolation(&visitors).await;
    isolation::backup_reports_unreachable_shards(&cluster);
    isolation::access_can_be_revoked_but_not_granted(&cluster, &visitors).await;
    room_placement::isolated_office_creates_rooms(&cluster);
    let branch = branches::both_sides_read_stale_history_and_bangalore_branches(&cluster).await;

    dev_commands::join_finds_all_acked_messages(&cluster);
    isolation::rejoin_reconciles_both_sides(&cluster, &visitors).await;
    branches::the_origin_links_to_its_branch(&cluster, &branch).await;

    let followers = failover::follow_bangalore(&cluster).await;
    let direct = room_placement::direct_room(&cluster, "carol", "dave");
    dev_commands::burn_destroys_the_office(&cluster);
    failover::two_operators_fail_over_the_office(&cluster, followers).await;
    room_placement::failover_keeps_old_room_ids_and_marks_new_ones(&cluster, &direct);
}
