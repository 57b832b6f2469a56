//! Threads of code that the wrapper has instrumented.

use misrule::{Campaign, RecoveryWhen, SnapshotUse};
use misrule_tokio::{Answer, Node, Request, Service};
use std::sync::{Arc, Mutex, mpsc};
use std::thread;

fn campaign(work: fn()) -> Campaign {
    let ask = move |_| async move { Ok(tokio::task::spawn_blocking(work).await.map(|()| Answer::Nothing)?) };
    let service = Service::new("threads", 1, |_| std::future::pending::<()>()).clients(1, &["put"], ask);
    Campaign::new(service.target().steps_max(50)).seed(1).executions(200)
}

fn add(total: &Mutex<u32>) {
    let seen = *total.lock().unwrap();
    *total.lock().unwrap() = seen + 1;
}

fn lost_update() {
    let total = Mutex::new(0);
    thread::scope(|scope| _ = [(); 2].map(|()| scope.spawn(|| add(&total))));
    assert_eq!(*total.lock().unwrap(), 2);
}

#[test]
fn a_lost_update_is_found_with_the_line_of_its_preemption() {
    let result = campaign(lost_update).run();
    let report = &result.failures()[0].report;
    assert!(report.contains("threads.rs:16"), "{report}");
}

#[test]
fn a_thread_that_never_blocks_lets_others_run() {
    let requeues = || {
        let is_done = Mutex::new(false);
        let (queue, jobs) = mpsc::channel();
        thread::scope(|scope| {
            scope.spawn(|| *is_done.lock().unwrap() = true);
            while !*is_done.lock().unwrap() {
                queue.send(()).unwrap();
                jobs.recv().unwrap();
            }
        });
    };
    campaign(requeues).recovery(RecoveryWhen::Always).run().assert_ok();
}

#[test]
fn a_pool_of_rayon_runs_in_a_node() {
    use rayon::prelude::*;
    let sums = || {
        let pool = misrule_tokio::per_node(|| Arc::new(rayon::ThreadPoolBuilder::new().build().unwrap()));
        assert_eq!(pool.install(|| (1..=100).into_par_iter().sum::<u32>()), 5_050);
    };
    campaign(sums).run().assert_ok();
}

/// A second `build_global` in one process would fail.
#[test]
fn each_start_of_each_node_has_its_own_global_pool_of_rayon() {
    use rayon::prelude::*;
    let main = |node: Node| async move {
        rayon::ThreadPoolBuilder::new().num_threads(2 + node.number()).build_global().unwrap();
        std::future::pending::<()>().await;
    };
    let ask = |request: Request| async move {
        assert_eq!(format!("n{}", rayon::current_num_threads() - 1), request.node);
        assert_eq!((1..=100).into_par_iter().sum::<u32>(), 5_050);
        let (sender, receiver) = tokio::sync::oneshot::channel();
        rayon::spawn(|| drop(sender.send(std::fs::write("file", "bytes"))));
        receiver.await.map_err(std::io::Error::other)?.map(|()| Answer::Nothing)
    };
    let service = Service::new("pools", 2, main).clients(2, &["put"], ask);
    let campaign = Campaign::new(service.target().steps_max(30)).seed(1).executions(100);
    campaign.recovery(RecoveryWhen::Always).snapshots(SnapshotUse::Compared).run().assert_ok();
}

#[test]
fn a_race_in_the_global_pool_of_rayon_is_found_and_replayed() {
    let result = campaign(|| {
        let total = Mutex::new(0);
        rayon::join(|| add(&total), || add(&total));
        assert_eq!(*total.lock().unwrap(), 2);
    })
    .run();
    assert!(result.failures()[0].report.contains("fails 3 of 3 times"), "{}", result.failures()[0].report);
}

#[test]
fn tasks_race_only_on_worker_threads() {
    let ask = |_| async {
        let total = Arc::new(Mutex::new(0));
        for task in [total.clone(), total.clone()].map(|total| tokio::spawn(async move { add(&total) })) {
            task.await?;
        }
        assert_eq!(*total.lock().unwrap(), 2);
        Ok(Answer::Nothing)
    };
    let service = || Service::new("tasks", 1, |_| std::future::pending::<()>()).clients(1, &["put"], ask);
    let run = |service: Service| Campaign::new(service.target().steps_max(50)).seed(1).executions(500).run();
    run(service()).assert_ok();
    let result = run(service().worker_threads(2));
    assert!(result.failures()[0].report.contains("fails 3 of 3 times"), "{}", result.failures()[0].report);
}
