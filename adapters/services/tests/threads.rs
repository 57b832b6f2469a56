//! Threads of code that the wrapper has instrumented.

use misrule::{Campaign, RecoveryWhen};
use misrule_tokio::{Answer, Service};
use std::sync::{Mutex, mpsc};
use std::thread;

fn campaign(work: fn()) -> Campaign {
    let ask = move |_| async move { Ok(tokio::task::spawn_blocking(work).await.map(|()| Answer::Nothing)?) };
    let service = Service::new("threads", 1, |_| std::future::pending::<()>()).clients(1, &["put"], ask);
    Campaign::new(service.target().steps_max(50)).seed(1).executions(200)
}

fn lost_update() {
    let total = Mutex::new(0);
    let add = || {
        let seen = *total.lock().unwrap();
        *total.lock().unwrap() = seen + 1;
    };
    thread::scope(|scope| [scope.spawn(add), scope.spawn(add)].map(drop));
    assert_eq!(*total.lock().unwrap(), 2);
}

#[test]
fn a_lost_update_is_found_with_the_line_of_its_preemption() {
    let result = campaign(lost_update).run();
    let report = &result.failures()[0].report;
    assert!(report.contains("threads.rs:18"), "{report}");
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
        let pool =
            misrule_tokio::per_node(|| std::sync::Arc::new(rayon::ThreadPoolBuilder::new().build().unwrap()));
        assert_eq!(pool.install(|| (1..=100).into_par_iter().sum::<u32>()), 5_050);
    };
    campaign(sums).run().assert_ok();
}
