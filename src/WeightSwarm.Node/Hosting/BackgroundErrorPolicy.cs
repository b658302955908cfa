using System.Net.Sockets;
using WeightSwarm.Node.Hosting.Driver;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Hosting;

/// <summary>The one place that decides which errors in background work stop the daemon.</summary>
internal sealed class BackgroundErrorPolicy(NodeStore store) : IBackgroundErrorPolicy
{
    public BackgroundErrorKind Classify(BackgroundLoop? owner, Exception exception)
    {
        // Only a start can replace the database with its backup.
        if (exception is DatabaseCorruptException) return BackgroundErrorKind.Fatal;
        // The core cannot continue from half an input. A full disk raises no error there; see StoreWritability.
        if (owner is SwarmEventLoop) return BackgroundErrorKind.Fatal;
        if (IsAlreadyReported(exception)) return BackgroundErrorKind.AlreadyReported;
        if (IsFromEnvironment(exception)) return BackgroundErrorKind.Environment;
        // This loop erases weights, which it must not do on the basis of state that a bug has left behind.
        return owner is LocalReplicaEventLoop ? BackgroundErrorKind.Fatal : BackgroundErrorKind.Bug;
    }

    private static bool IsFromEnvironment(Exception exception) => Disk.IsError(exception)
        || exception is NodeStoreException or TorrentEngineException or SocketException or HttpRequestException
            or TimeoutException or CommandException or DaemonSetupException;

    private bool IsAlreadyReported(Exception exception)
    {
        if (exception is VolumeNotRespondingException or StateUnwritableException) return true;
        // The owner can leave or switch the network between any two steps of background work.
        if (exception is CommandException { Code: ErrorCode.NoNetwork or ErrorCode.NoCharter }) return true;
        var mayBeStateDisk = exception is NodeStoreException || Disk.Classify(exception) == DiskError.Full
            || exception is IOException { HResult: Errno.ReadOnly };
        return mayBeStateDisk && store.Writability.IsDiskReported();
    }
}
