using Microsoft.Extensions.Hosting;
using WeightSwarm.Node.Networking.Downloads;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Reading;

/// <summary>
/// Creates a <see cref="ModelReader"/> for each front end or command. They share no downloads, so that a test restore
/// cannot pass on what the origin has sent to another reader.
/// </summary>
public sealed class ModelReaderFactory(
    OwnDisks disks, MemberFetchFactory members, SwarmHandle swarm, StateFolder state, IVolumeInspector volumes,
    DonationLedger ledger, Clock clock) : IHostedService
{
    internal OwnDisks Disks => disks;

    internal MemberFetchFactory Members => members;

    internal Clock Clock => clock;

    /// <summary>Creates a reader, which may download from the models' origins as well as from other nodes.</summary>
    public ModelReader Create(bool usesOrigin) => new(this, usesOrigin);

    /// <summary>Removes the buffers of a daemon that was killed.</summary>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        try
        {
            ScratchFiles.DeleteFolder(PieceBufferFolder.GetParentFolder(state));
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            // Do not fail startup: the next download hits the same error, and reports it.
        }
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    internal PieceBuffer CreateBuffer(ModelContent content) =>
        new(content, new PieceBufferFolder(content, state, volumes, ledger.Borrowed), swarm, clock);
}
