//! Methods with type parameters. Only a call can name them.

use misrule::checks::{Log, Replicated, Replication};
use misrule::history::{History, Specification};
use misrule::models::Walk;
use misrule::world::histories::Linearizable;
use misrule::world::{Enabled, Snapshot};
use misrule::{Checker, DiskHandle, KeyWriter, Mapping, Model, Target, Violation};
use misrule_executor::Executor;
use misrule_tokio::fs::{File, OpenOptions};
use misrule_tokio::net::{TcpListener, TcpStream, UdpSocket};
use misrule_tokio::task::JoinSet;
use misrule_tokio::{Answer, Service};

fn any<T>() -> T {
    unreachable!("nothing here runs")
}

fn of_misrule<R: Replicated, C: Checker<R>, Ma: Mapping<R>, Sp: Specification + 'static, M: Model>()
where
    <Ma::Model as Model>::State: misrule::Replicas + misrule::presets::LastDelivery,
{
    let _ = || DiskHandle::list(any(), |_: &str| ());
    let _ = || DiskHandle::read(any(), |_: &[u8]| ());
    let _ = KeyWriter::relation::<u8>;
    let _ = || Target::wrapped(any(), Ok);
    let _ = || Violation::new("", "", String::new());
    let _ = || Log::put(any(), 1, 1, "");
    let _ = || Replication::<R>::with(any(), any::<C>());
    let _ = Replication::<R>::follows::<Ma>;
    let _ = || Replication::<R>::hears(any(), any::<Linearizable<Sp>>());
    let _ = || misrule::exit::Error::unknown("", "", [""]);
    let _ = || History::invoke(any(), 0, "", None, any());
    let _ = || Walk::<M>::resync(any(), |_| ());
    let _ = || Walk::<M>::narrow(any(), |_| true);
    let _ = || Enabled::asks(any(), 0, |below| below);
    let _ = || Snapshot::new(0_u8);
    let _ = Snapshot::get::<u8>;
}

fn of_executor() {
    let _ = || Executor::enter(any(), || ());
    let _ = || Executor::settle(any(), |count| count);
    let _ = || Executor::find_event(any(), |_, _| true);
    let _ = || Executor::deadlock(any(), |_| true);
}

fn of_tokio() {
    let _ = || Service::new("", 1, |_| async {});
    let _ = || Service::clients(any(), 1, any(), |_| async { Ok::<Answer, std::io::Error>(any()) });
    let _ = || (File::open(""), File::create(""), OpenOptions::open(any(), ""));
    let _ = || (TcpListener::bind(""), TcpStream::connect(""), UdpSocket::bind(""));
    let _ = || (UdpSocket::connect(any(), ""), UdpSocket::send_to(any(), &[], ""));
    let _ = || JoinSet::<u8>::spawn(any(), async { 0 });
}
