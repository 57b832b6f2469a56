//! What a node offers a service, each with a service of a few lines that panics with what it has seen.

use crate::world::{CLOCK, SYNC, start};
use misrule_testing::open;
use misrule_tokio::fs::{self, File};
use misrule_tokio::io::{AsyncReadExt, AsyncWriteExt};
use misrule_tokio::net::{TcpListener, TcpStream, UdpSocket};
use misrule_tokio::task::spawn_blocking;
use misrule_tokio::time::{Duration, Instant, sleep, timeout};
use misrule_tokio::{Service, spawn};
use misrule_world::{Choice, Report, Watch};
use std::future::pending;
use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

#[test]
fn a_panic_that_tokio_catches_fails() {
    let world = start(1, |_| async {
        spawn(async { panic!("broken") });
        pending::<()>().await;
    });
    assert_eq!(world.said(), "broken");
}

#[test]
fn tasks_that_wait_for_sockets_do_not_change_how_a_service_ends() {
    for (panics, said) in [(true, "broken"), (false, "nothing")] {
        let mut world = start(1, move |_| async move {
            spawn(echo());
            spawn(async { UdpSocket::bind("0.0.0.0:8").await?.recv_from(&mut [0]).await });
            spawn(async { TcpStream::connect("localhost:7").await?.read_u8().await });
            sleep(Duration::from_secs(1)).await;
            assert!(!panics, "broken");
        });
        world.step(Choice::Timer { node: 0, timer: 0 });
        assert_eq!(world.said(), said);
    }
}

#[test]
fn a_task_that_never_stops_writing_fails() {
    let world = start(1, |_| async {
        spawn(async {
            loop {
                fs::write("file", "again").await.unwrap();
            }
        });
        pending::<()>().await;
    });
    assert_eq!(world.said(), "disk-operations-per-step");
}

#[test]
fn an_error_fails_and_an_end_does_not() {
    assert_eq!(start(1, |_| async { Err::<(), _>("no license") }).said(), "no license");
    let mut world = start(1, |_| async {});
    world.step(CLOCK);
    assert_eq!(world.said(), "nothing");
}

#[test]
fn the_clock_stops_at_the_first_timer() {
    let mut world = start(1, |_| async {
        let began = Instant::now();
        spawn(async {
            sleep(Duration::from_secs(5)).await;
            panic!("too late")
        });
        sleep(Duration::from_millis(150)).await;
        sleep(Duration::from_millis(3)).await;
        panic!("{} ms", began.elapsed().as_millis());
    });
    world.step(CLOCK);
    assert_eq!(world.said(), "nothing");
    world.step(CLOCK);
    assert_eq!(world.said(), "153 ms");
}

#[test]
fn a_clock_without_timers_runs_on() {
    let mut world = start(1, |_| pending::<()>());
    for _ in 0..40 {
        world.step(CLOCK);
    }
    assert_eq!(world.said(), "nothing");
}

#[test]
#[expect(clippy::disallowed_methods, reason = "services do")]
fn the_date_does_not_go_back_when_a_node_starts_again() {
    let now = || SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs();
    let mut world = start(1, move |_| async move {
        if let Ok(before) = fs::read_to_string("10:30").await {
            panic!("{} s later", now() - before.parse::<u64>().unwrap());
        }
        sleep(Duration::from_millis(500)).await;
        sleep(Duration::from_mins(1)).await;
        fs::write("10:30", now().to_string()).await?;
        File::open("10:30").await?.sync_all().await?;
        File::open("/").await?.sync_all().await?;
        pending::<io::Result<()>>().await
    });
    for _ in 0..10 {
        world.step(CLOCK);
    }
    world.step(SYNC);
    world.step(SYNC);
    world.restart(0);
    assert!(world.said().ends_with(" s later"), "{}", world.said());
}

#[test]
fn a_panic_of_a_node_that_dies_is_no_failure() {
    struct Fragile;
    impl Drop for Fragile {
        fn drop(&mut self) {
            panic!("dropped");
        }
    }
    let mut world = start(2, |_| async {
        let _fragile = Fragile;
        pending::<()>().await;
    });
    world.restart(0);
    world.step(Choice::Timer { node: 1, timer: 0 });
    assert_eq!(world.said(), "nothing");
}

/// Echoes what comes in at port 7.
async fn echo() -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7").await?;
    loop {
        let (stream, _) = listener.accept().await?;
        spawn(async move {
            let (mut reader, mut writer) = stream.into_split();
            misrule_tokio::io::copy(&mut reader, &mut writer).await
        });
    }
}

#[test]
fn a_connection_carries_bytes_both_ways_until_its_end() {
    for seed in 0..50 {
        let mut world = start(2, |node| async move {
            if node.number() == 0 {
                return echo().await;
            }
            let mut stream = TcpStream::connect("n1:7").await?;
            assert_eq!(stream.peer_addr()?.to_string(), "10.0.0.1:7");
            stream.write_all(b"one, ").await?;
            stream.write_all(b"two").await?;
            stream.shutdown().await?;
            let mut text = String::new();
            stream.read_to_string(&mut text).await?;
            panic!("{text}")
        });
        world.run.reset(seed, Watch::default(), &mut world.report);
        world.deliver();
        assert_eq!(world.said(), "one, two", "seed {seed}");
    }
}

#[test]
fn nobody_listens() {
    let mut world = start(2, |node| async move {
        if node.number() == 0 { TcpStream::connect("n2:7").await.map(drop) } else { pending().await }
    });
    world.deliver();
    assert_eq!(world.said(), io::Error::from(ErrorKind::ConnectionRefused).to_string());
    let mut world = start(2, |node| async move {
        if node.number() == 0 {
            sleep(Duration::from_millis(500)).await;
            TcpStream::connect("n2:7").await?;
        }
        io::Result::Ok(())
    });
    world.step(CLOCK);
    world.deliver();
    assert_eq!(
        world.said(),
        io::Error::from(ErrorKind::ConnectionRefused).to_string(),
        "its service has ended"
    );
    let unknown = start(1, |_| async { TcpStream::connect("n2:7").await.map(drop) });
    assert_eq!(unknown.said(), "no node has the name `n2`; there are n1 to n1");
}

#[test]
fn several_tasks_accept_at_one_port() {
    let mut world = start(2, |node| async move {
        if node.number() == 1 {
            let _first = TcpStream::connect("n1:7").await?;
            let _second = TcpStream::connect("n1:7").await?;
            return pending().await;
        }
        let listener = Arc::new(TcpListener::bind("0.0.0.0:7").await?);
        let accepts = [(); 2].map(|()| {
            let listener = Arc::clone(&listener);
            spawn(async move { listener.accept().await.map(drop) })
        });
        for accepted in accepts {
            accepted.await??;
        }
        panic!("both");
        #[expect(unreachable_code, reason = "says what errors are")]
        io::Result::Ok(())
    });
    world.deliver();
    assert_eq!(world.said(), "both");
}

#[test]
fn a_peer_that_has_started_again_resets_the_connection() {
    let mut world = start(2, |node| async move {
        if node.number() == 0 {
            return echo().await;
        }
        let mut stream = TcpStream::connect("n1:7").await?;
        loop {
            // Half open: nothing is heard of the crash.
            assert!(timeout(Duration::from_secs(1), stream.read_u8()).await.is_err());
            stream.write_all(b"?").await?;
            stream.read_u8().await?;
        }
    });
    world.deliver();
    world.restart(0);
    world.deliver();
    assert_eq!(world.said(), "nothing");
    world.step(Choice::Timer { node: 1, timer: 0 });
    world.deliver();
    assert_eq!(world.said(), io::Error::from(ErrorKind::ConnectionReset).to_string());
}

#[test]
fn nobody_tells_that_a_request_was_forgotten() {
    let mut world = start(2, |node| async move {
        if node.number() == 0 {
            let (mut stream, _) = TcpListener::bind("0.0.0.0:7").await?.accept().await?;
            stream.read_u8().await?;
            return pending().await;
        }
        let mut stream = TcpStream::connect("n1:7").await?;
        stream.write_all(b"?").await?;
        stream.read_u8().await.map(drop)
    });
    world.deliver();
    world.restart(0);
    world.deliver();
    assert_eq!(world.said(), "nothing");
}

#[test]
fn only_what_was_synced_survives() {
    let mut world = start(1, |_| async {
        if let Ok(text) = fs::read_to_string("data/log").await {
            panic!("{text}");
        }
        fs::create_dir_all("data").await?;
        File::open(".").await?.sync_all().await?;
        let mut file = File::create("data/log").await?;
        file.write_all(b"kept").await?;
        file.sync_all().await?;
        File::open("data").await?.sync_all().await?;
        file.write_all(b", lost").await?;
        assert_eq!(fs::read("data/log").await?, b"kept, lost");
        pending::<io::Result<()>>().await
    });
    world.settle();
    world.restart(0);
    assert_eq!(world.said(), "kept");
}

#[test]
fn a_crash_may_come_before_the_sync() {
    let mut world = start(1, |_| async {
        assert!(!fs::try_exists("log").await?, "there");
        fs::write("log", "text").await?;
        File::open("log").await?.sync_all().await
    });
    world.restart(0);
    assert_eq!(world.said(), "nothing");
}

#[test]
fn folders_have_files() {
    let world = start(1, |_| async {
        fs::create_dir_all("data/sub").await?;
        for path in ["data/10:30", "data/sub/one", "data/sub/two", "other"] {
            fs::write(path, "").await?;
        }
        fs::rename("data/10:30", "data/sub/../10:31").await?;
        fs::rename("data/sub", "data/new").await?;
        assert!(fs::try_exists("data/new/two").await?);
        let (mut folder, mut found) = (fs::read_dir("data").await?, Vec::new());
        while let Some(entry) = folder.next_entry().await? {
            found.push(entry.path().display().to_string());
        }
        panic!("{}", found.join(" "));
        #[expect(unreachable_code, reason = "says what errors are")]
        io::Result::Ok(())
    });
    assert_eq!(world.said(), "data/10:31 data/new");
}

#[test]
fn datagrams_arrive_or_get_lost() {
    let mut arrived = 0;
    for seed in 0..400 {
        let mut world = start(2, |node| async move {
            let socket = UdpSocket::bind("0.0.0.0:9").await?;
            if node.number() == 0 {
                socket.send_to(b"hello", "n2:9").await?;
                return pending().await;
            }
            let mut bytes = [0; 9];
            let (count, from) = socket.recv_from(&mut bytes).await?;
            assert_eq!(from.to_string(), "10.0.0.1:9");
            panic!("{}", String::from_utf8_lossy(&bytes[..count]));
            #[expect(unreachable_code, reason = "says what errors are")]
            io::Result::Ok(())
        });
        world.run.reset(seed, Watch::default(), &mut world.report);
        world.deliver();
        arrived += usize::from(world.said() == "hello");
    }
    assert!((300..400).contains(&arrived), "{arrived} of 400");
}

#[test]
fn blocking_code_runs_as_a_task() {
    let world = start(1, |_| async { spawn_blocking(|| panic!("ran")).await });
    assert_eq!(world.said(), "ran");
}

#[test]
fn what_nodes_report_guides() {
    let service = Service::new("test", 1, |_| async {
        misrule_tokio::report("role", "follower");
        sleep(Duration::from_secs(1)).await;
        misrule_tokio::report("role", "leader");
    });
    let mut run = open(&service.guided_by_reports().target(), &[], "", &["reported@impl"]);
    let (mut report, watch) = (Report::default(), Watch { keys: true, ..Watch::default() });
    run.reset(1, watch, &mut report);
    let follower = report.keys.clone();
    run.step(CLOCK, &mut report);
    assert_eq!((follower.len(), report.keys.len()), (1, 1));
    assert_ne!(follower, report.keys);
}

#[test]
fn select_begins_with_any_branch_that_the_schedule_chooses() {
    let main = |_| async {
        misrule_tokio::select! {
            () = async {} => panic!("first"),
            () = async {} => panic!("second"),
        }
    };
    let mut world = start(1, main);
    let mut said = |seed| {
        world.run.reset(seed, Watch::default(), &mut world.report);
        world.said().to_owned()
    };
    let once: Vec<String> = (0..50).map(&mut said).collect();
    assert!(once.contains(&"first".to_owned()) && once.contains(&"second".to_owned()));
    assert_eq!(once, (0..50).map(said).collect::<Vec<_>>());
}

#[test]
fn a_value_per_node_lasts_until_the_node_stops() {
    let (mut world, seen) = crate::world::watched(2, |node, seen| async move {
        let make = || Arc::new(std::sync::atomic::AtomicU32::new(0));
        let count = || misrule_tokio::per_node(make).fetch_add(1, std::sync::atomic::Ordering::Relaxed);
        seen.add(format!("{} {} {}", node.name(), count(), count()));
        pending::<()>().await;
    });
    world.restart(0);
    assert_eq!(seen.take(), ["n1 0 1", "n2 0 1", "n1 0 1"]);
}
