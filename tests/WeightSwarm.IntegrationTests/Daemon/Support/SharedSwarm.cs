namespace WeightSwarm.IntegrationTests.Daemon.Support;

/// <summary>
/// A network that the tests of one class have one after the other, so that they start its daemons once. Each takes a
/// model, files and folders of its own, and leaves every node as well as it found it.
/// </summary>
/// <param name="nodes">How many.</param>
/// <param name="copies">That it wants of each model.</param>
/// <param name="donor">The node that has room for them.</param>
/// <param name="slice">The size of its slices.</param>
public abstract class SharedSwarm(int nodes, int copies, int donor, string slice = "1MiB") : IAsyncLifetime
{
    private Swarm? _swarm;

    internal Swarm Swarm => _swarm!;

    /// <inheritdoc/>
    public async Task InitializeAsync()
    {
        _swarm = await Swarm.StartAsync(nodes, copies, slice);
        await _swarm.DonateAsync(donor, "1GB");
    }

    /// <inheritdoc/>
    public async Task DisposeAsync()
    {
        if (_swarm is not null) await _swarm.DisposeAsync();
    }
}

/// <summary>One node, which has room.</summary>
public sealed class LoneDonor() : SharedSwarm(nodes: 1, copies: 1, donor: 0);

/// <summary>The first node is for the owner's files, the second has room, the third has nothing.</summary>
public sealed class OwnerDonorAndReader() : SharedSwarm(nodes: 3, copies: 2, donor: 1);

/// <summary>As <see cref="OwnerDonorAndReader"/>, with slices that hold a file and more.</summary>
public sealed class OwnerDonorAndReaderOfLargeSlices() : SharedSwarm(nodes: 3, copies: 2, donor: 1, slice: "8MiB");
