//! A node neither sees nor changes the real machine.

#![expect(unsafe_code, reason = "C code calls libc like this")]

use crate::world::watched;
use std::ffi::CStr;
use std::mem::zeroed;
use std::time::{SystemTime, UNIX_EPOCH};

unsafe extern "C" {
    fn timespec_get(time: *mut libc::timespec, base: i32) -> i32;
}

#[test]
fn each_way_to_ask_gives_the_name_of_the_node() {
    let (_world, seen) = watched(2, |_, seen| async move {
        let mut names: [libc::utsname; 2] = unsafe { zeroed() };
        unsafe { libc::uname(&raw mut names[0]) };
        unsafe { libc::syscall(libc::SYS_uname, &raw mut names[1]) };
        seen.add_all(
            names.map(|it| unsafe { CStr::from_ptr(it.nodename.as_ptr()) }.to_string_lossy().into()),
        );
    });
    assert_eq!(seen.take(), ["n1", "n1", "n2", "n2"]);
}

#[test]
fn each_way_to_ask_gives_the_time_of_the_node() {
    let (_world, seen) = watched(1, |_, seen| async move {
        let mut precise: libc::timespec = unsafe { zeroed() };
        let mut raw: libc::timeval = unsafe { zeroed() };
        unsafe { timespec_get(&raw mut precise, 1) };
        unsafe { libc::syscall(libc::SYS_gettimeofday, &raw mut raw, 0) };
        seen.add_all([precise.tv_sec, raw.tv_sec].map(|seconds| seconds.to_string()));
        // A day of real time would end the test.
        unsafe { libc::sleep(86_400) };
        seen.add((SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs() - 86_400).to_string());
    });
    assert_eq!(seen.take(), vec![misrule_interpose::DATE.to_string(); 3]);
}

#[cfg(target_arch = "x86_64")]
mod diverted {
    use crate::unmodified::error;
    use crate::world::start;
    use std::ffi::CString;

    #[test]
    fn a_node_cannot_make_a_real_file_and_other_code_can() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("pipe");
        let name = CString::new(path.to_str().unwrap()).unwrap();
        let make = move || unsafe { libc::mknod(name.as_ptr(), libc::S_IFIFO | 0o600, 0) };
        let in_node = make.clone();
        let world = start(1, move |_| {
            let make = in_node.clone();
            async move { assert_eq!(make(), -1) }
        });
        // The caller is a file or, without debug information, a function.
        let told = error(&world);
        assert!(told.starts_with("n1 calls `mknod` in ") && told.contains("unmodified"), "{told}");
        assert!(!path.exists());
        assert_eq!(make(), 0);
        assert!(path.exists());
    }

    #[test]
    fn a_node_gets_its_lock_through_lockf() {
        use std::os::fd::AsRawFd;
        let (_world, seen) = crate::world::watched(1, |_, seen| async move {
            let file = std::fs::File::create("LOCK").unwrap();
            seen.add(unsafe { libc::lockf(file.as_raw_fd(), libc::F_TLOCK, 0) }.to_string());
        });
        assert_eq!(seen.take(), ["0"]);
    }

    #[test]
    fn fortified_c_code_receives() {
        use std::os::fd::AsRawFd;
        unsafe extern "C" {
            fn __recv_chk(fd: i32, out: *mut u8, len: usize, room: usize, flags: i32) -> isize;
            fn __recvfrom_chk(
                fd: i32,
                out: *mut u8,
                len: usize,
                room: usize,
                flags: i32,
                from: usize,
                from_len: usize,
            ) -> isize;
        }
        let (_world, seen) = crate::world::watched(1, |_, seen| async move {
            let socket = tokio::net::UdpSocket::bind("127.0.0.1:7").await.unwrap();
            socket.send_to(b"x", "127.0.0.1:7").await.unwrap();
            socket.readable().await.unwrap();
            let mut out = [0; 2];
            unsafe { __recv_chk(socket.as_raw_fd(), &raw mut out[0], 1, 1, libc::MSG_PEEK) };
            unsafe { __recvfrom_chk(socket.as_raw_fd(), &raw mut out[1], 1, 1, 0, 0, 0) };
            seen.add(out.escape_ascii().to_string());
        });
        assert_eq!(seen.take(), ["xx"]);
    }

    #[test]
    fn a_rare_function_of_libc_is_refused() {
        let world = start(1, |_| async { _ = unsafe { libc::pathconf(c"/".as_ptr(), libc::_PC_NAME_MAX) } });
        assert!(error(&world).contains("pathconf"), "{}", error(&world));
    }

    #[test]
    fn a_node_cannot_change_the_process() {
        let before = unsafe { libc::umask(0o22) };
        let world = start(1, |_| async { _ = unsafe { libc::umask(0o777) } });
        assert_eq!((error(&world), unsafe { libc::umask(before) }), ("no error", 0o22));
    }

    #[test]
    fn arguments_on_the_stack_reach_libc() {
        use std::os::unix::process::CommandExt;
        let mut command = std::process::Command::new("false");
        let replace = || {
            let at = [c"echo", c"a", c"b", c"c", c"d", c"e", c"f", c"g"].map(std::ffi::CStr::as_ptr);
            let end = std::ptr::null::<u8>();
            unsafe { libc::execlp(at[0], at[0], at[1], at[2], at[3], at[4], at[5], at[6], at[7], end) };
            Ok(())
        };
        assert_eq!(unsafe { command.pre_exec(replace) }.output().unwrap().stdout, b"a b c d e f g\n");
    }
}
