namespace WeightSwarm.IntegrationTests.Support;

/// <summary>
/// A network shared by the tests of one class, so that its daemons start only once. Each test uses its own model, files
/// and folders, and must leave every node healthy.
/// </summary>
/// <param name="nodes">The number of nodes.</param>
/// <param name="copies">The target number of copies of each model.</param>
/// <param name="donor">The index of the node that donates space.</param>
/// <param name="slice">The slice size.</param>
public abstract class SharedSwarm(int nodes, int copies, int donor, string slice = "1MiB") : IAsyncLifetime
{
    private Swarm? _swarm;

    internal Swarm Swarm => _swarm!;

    /// <inheritdoc/>
    public async ValueTask InitializeAsync()
    {
        _swarm = await Swarm.StartAsync(nodes, copies, slice);
        await _swarm.DonateAsync(donor, "1GB");
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_swarm is not null) await _swarm.DisposeAsync();
        GC.SuppressFinalize(this);
    }
}

/// <summary>A single node that donates space.</summary>
public sealed class LoneDonor() : SharedSwarm(nodes: 1, copies: 1, donor: 0);

/// <summary>Three nodes: the first has the owner's files, the second donates space, the third has nothing.</summary>
public sealed class OwnerDonorAndReader() : SharedSwarm(nodes: 3, copies: 2, donor: 1);

/// <summary>Like <see cref="OwnerDonorAndReader"/>, with slices larger than a file.</summary>
public sealed class OwnerDonorAndReaderWithLargeSlices() : SharedSwarm(nodes: 3, copies: 2, donor: 1, slice: "8MiB");
