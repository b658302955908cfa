using System.Threading.Channels;
using WeightSwarm.Torrent.Interop;

namespace WeightSwarm.Torrent.Engine;

/// <summary>Reads libtorrent's alerts on a dedicated thread and turns them into events and replies.</summary>
internal sealed class LibtorrentAlertReader(
    NativeTorrentSession session, TorrentTable torrents, SessionAlertHandler alerts, Channel<TorrentEvent> events)
{
    private const int NoSpace = 28; // ENOSPC
    private const int QuotaExceeded = 122; // EDQUOT
    private const int InputOutput = 5; // EIO
    private const int Unclean = 117; // EUCLEAN

    private Thread? _thread;
    private volatile bool _stopping;

    public void Start()
    {
        _thread = new Thread(Run) { IsBackground = true, Name = "torrent alerts" };
        _thread.Start();
    }

    public void Stop()
    {
        _stopping = true;
        session.Wake();
        _thread?.Join();
    }

    private void Run()
    {
        try
        {
            while (!_stopping)
                if (session.WaitForAlerts())
                    foreach (ref readonly var alert in session.PopAlerts())
                        Handle(in alert);
            events.Writer.TryComplete();
        }
        catch (Exception error)
        {
            // Notify event readers that no more events will arrive.
            var fatal = new TorrentEngineException(
                "The torrent engine's alert reader failed; restart the daemon.", error);
            events.Writer.TryComplete(fatal);
            alerts.Fail(fatal);
            foreach (var torrent in torrents.Loaded)
                torrent.Fail(fatal);
        }
    }

    private void Handle(in NativeAlert alert)
    {
        if (alert.Type == NativeAlertType.Dropped)
            CatchUp();
        else if (torrents.FindByTag(alert.Tag) is { } torrent)
            HandleTorrent(torrent, in alert);
        else
            alerts.Handle(in alert);
    }

    private void HandleTorrent(LoadedTorrent torrent, in NativeAlert alert)
    {
        switch (alert.Type)
        {
            case NativeAlertType.PieceVerified:
                if (torrent.TryMarkReported((int)alert.A))
                    Publish(torrent, new PieceVerified(torrent.Key, (int)alert.A));
                break;
            case NativeAlertType.PieceFailed:
                Publish(torrent, new PieceHashFailed(torrent.Key, (int)alert.A));
                break;
            case NativeAlertType.Checked when torrent.IsChecking:
                EndCheck(torrent);
                break;
            case NativeAlertType.Finished:
                torrent.Flushes.Expect();
                if (torrent.Finish())
                    Publish(torrent, new TorrentFinished(torrent.Key));
                break;
            case NativeAlertType.Removed:
                torrents.Forget(torrent);
                torrent.Removed.TrySetResult();
                break;
            case NativeAlertType.FileError or NativeAlertType.TorrentError:
                ReportError(torrent, in alert);
                break;
            case NativeAlertType.Paused:
                torrent.Flushes.Expect();
                break;
            case NativeAlertType.Flushed:
                if (torrent.Flushes.OnFlushed())
                    RunUnlessRemoved(torrent.Native.Flush, torrent);
                break;
        }
    }

    private void EndCheck(LoadedTorrent torrent)
    {
        RunUnlessRemoved(() =>
        {
            var (pieces, finished) = torrent.EndCheck(torrent.Native.GetHave(torrent.Pieces));
            foreach (var piece in pieces)
                Publish(torrent, new PieceVerified(torrent.Key, piece));
            Publish(torrent, new TorrentChecked(torrent.Key));
            if (finished)
                Publish(torrent, new TorrentFinished(torrent.Key));
        }, torrent);
    }

    // libtorrent reports each failure twice: as a file error, then as a torrent error.
    private void ReportError(LoadedTorrent torrent, in NativeAlert alert)
    {
        var file = alert.Text.Text;
        RunUnlessRemoved(() => StopIfRunning(torrent), torrent);
        var message = alert.Message.Text;
        if (!torrent.Stop(file.Length == 0 ? message : $"{file}: {message}"))
            return;
        // The code is an errno value if A is 1.
        var code = alert.A == 1 ? alert.Code : 0;
        Publish(torrent, new TorrentFileError(torrent.Key, file, message, code is NoSpace or QuotaExceeded)
        {
            IsDiskError = code is InputOutput or Unclean,
            Errno = code,
        });
    }

    // libtorrent stops requesting when a write fails, but keeps serving when a read fails.
    private static void StopIfRunning(LoadedTorrent torrent)
    {
        if (!torrent.Native.GetStatus().IsStopped(torrent.ReadOnly))
            torrent.Native.Stop();
    }

    private void CatchUp()
    {
        foreach (var torrent in torrents.Loaded)
            RunUnlessRemoved(() =>
            {
                foreach (var piece in torrent.CatchUp(torrent.Native.GetHave(torrent.Pieces)))
                    Publish(torrent, new PieceVerified(torrent.Key, piece));
            }, torrent);
    }

    // Another thread may remove the torrent between an alert and the resulting call.
    private static void RunUnlessRemoved(Action call, LoadedTorrent torrent)
    {
        try
        {
            call();
        }
        catch (TorrentEngineException) when (torrent.IsRemoving)
        {
        }
    }

    private void Publish(LoadedTorrent torrent, TorrentEvent torrentEvent) =>
        events.Writer.TryWrite(torrentEvent with { AdditionId = torrent.AdditionId });
}
