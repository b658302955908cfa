using System.Globalization;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>
/// A swarm of three nodes: a seeder with the originals, a victim that is killed repeatedly, and another donor. After
/// each kill, the victim's disk is read and compared with what it reports after restarting.
/// </summary>
internal sealed class CrashRound : IAsyncDisposable
{
    /// <summary>The size of each model's weights.</summary>
    public const int ModelBytes = 12 * ModelFolder.MiB - 12_345;

    private static readonly TimeSpan _recoveryTimeout = TimeSpan.FromSeconds(30);

    private readonly Random _random;
    private readonly ITestOutputHelper _output;
    private readonly Queue<CrashOperation> _operations = [];
    private readonly SortedDictionary<string, CrashModel> _models = new(StringComparer.Ordinal);

    /// <summary>Slices that either donor has held. At least one of the two must always have each of them.</summary>
    private readonly SortedSet<SliceName> _kept = [];

    /// <summary>Slices that the test has corrupted and the victim has not yet repaired.</summary>
    private readonly SortedSet<SliceName> _corrupted = [];

    private CrashRound(Swarm swarm, int seed, ITestOutputHelper output) =>
        (Swarm, _random, _output) = (swarm, new Random(seed), output);

    public Swarm Swarm { get; }
    public DaemonProcess Seeder => Swarm[0];
    public DaemonProcess Victim => Swarm[1];
    public DaemonProcess Donor => Swarm[2];

    /// <summary>Kills by operation.</summary>
    public SortedDictionary<CrashOperation, int> Kills { get; } = [];

    /// <summary>
    /// Largest amount of intact data in incomplete slices at a kill, in bytes. It must not be fetched again.
    /// </summary>
    public long MaxUnrecorded { get; private set; }

    /// <summary>Largest number of bytes received after a kill beyond those that were missing.</summary>
    public long MaxExcessBytes { get; private set; }

    public static async Task<CrashRound> StartAsync(int seed, ITestOutputHelper output)
    {
        var slice = (1 << new Random(seed).Next(3)).ToString(CultureInfo.InvariantCulture);
        var round = new CrashRound(await Swarm.StartAsync(3, copies: 2, slice: $"{slice}MiB"), seed, output);
        try
        {
            await round.Swarm.DonateAsync(2, "400MB");
            await round.AddModelAsync();
            await round.FillVictimAsync();
            return round;
        }
        catch
        {
            await round.DisposeAsync();
            throw;
        }
    }

    /// <summary>Kills the victim at a random point in a random operation, then checks the invariants.</summary>
    public async Task KillAsync(int number)
    {
        var steps = new CrashSteps(this, _random);
        var operation = Choose();
        var moment = await steps.ReachAsync(operation);
        await Victim.KillAsync();
        Kills[operation] = Kills.GetValueOrDefault(operation) + 1;
        var down = NodeOnDisk.Read(Victim.State, Swarm.GetDonation(1), _models);
        var intactBytes = down.GetIntactBytesOfIncomplete();
        var unrecorded = intactBytes.Values.Sum();
        MaxUnrecorded = Math.Max(MaxUnrecorded, unrecorded);
        await CheckDownAsync(down);
        await steps.WaitForCommandsAsync();
        await Victim.RestartAsync();
        var excess = await CheckUpAsync(down, intactBytes);
        MaxExcessBytes = Math.Max(MaxExcessBytes, excess);
        _output.WriteLine(
            $"kill {number}: {operation}, {moment}; verified {down.Verified.Count}, trash {down.Trash.Count}, " +
            $"suspect {down.Suspect.Count}; {unrecorded} bytes in incomplete slices, {excess} excess bytes");
        // One time in three, the corruption is left for the next step.
        if (_corrupted.Count > 0 && _random.Next(3) != 0) await RepairAsync();
    }

    /// <summary>Kills the seeder and checks that the originals can be restored from the two donors.</summary>
    public async Task FinishAsync()
    {
        await ResumeDonationAsync();
        await Donor.AskAsync("drain", "cancel");
        if (_corrupted.Count > 0) await RepairAsync();
        foreach (var model in _models.Keys) await Swarm.WaitForCopiesAsync(Seeder, model, 2);
        await Seeder.KillAsync();
        foreach (var (name, model) in _models)
        {
            var folder = Swarm.At("restored", model.Id.ToString());
            await Donor.AskAsync("restore", name, folder);
            ModelFolder.AssertSame(GetSourceFolder(name), folder);
        }
    }

    public ValueTask DisposeAsync() => Swarm.DisposeAsync();

    /// <summary>Adds another model with a few slices on the seeder.</summary>
    public async Task AddModelAsync()
    {
        var name = $"org/model{_models.Count}";
        var folder = GetSourceFolder(name);
        ModelFolder.Write(folder, "a.bin", 5 * ModelFolder.MiB, _random.Next());
        ModelFolder.Write(folder, "b.bin", ModelBytes - 5 * ModelFolder.MiB, _random.Next());
        ModelFolder.Write(folder, "config.json", 700, _random.Next());
        _models[name] = await CrashModel.AddAsync(Seeder, folder, name);
    }

    /// <summary>Corrupts a slice that the victim holds.</summary>
    public void Corrupt(SliceName slice)
    {
        var model = _models[slice.Model];
        _corrupted.Add(slice);
        model.Flip(
            DonationStructure.GetModelFolder(Swarm.GetDonation(1), model.Id), slice.Slice,
            _random);
    }

    /// <summary>Cancels any drain and restores the victim's donation, so that it accepts slices again.</summary>
    public async Task ResumeDonationAsync()
    {
        await Victim.AskAsync("drain", "cancel");
        await Swarm.DonateAsync(1, "400MB");
    }

    /// <summary>
    /// Drains the other donor and waits until the victim holds every slice intact. Every operation can start from here.
    /// </summary>
    public async Task FillVictimAsync()
    {
        await ResumeDonationAsync();
        await Donor.AskAsync("drain");
        await Swarm.UntilAsync(
            async () =>
            {
                if (_corrupted.Count > 0) await RepairAsync();
                var held = await GetHeldAsync(Victim);
                return _corrupted.Count == 0 && held.SetEquals(_models.Values.SelectMany(model => model.All));
            },
            "the victim to hold every slice", _models.Keys.Last());
    }

    /// <summary>Returns the slices that a node reports for itself.</summary>
    public Task<SortedSet<SliceName>> GetHeldAsync(DaemonProcess node) => GetHeldAsync(node, node);

    /// <summary>Returns the operations in random order, and each of them once before any is repeated.</summary>
    private CrashOperation Choose()
    {
        if (_operations.Count == 0)
            foreach (var operation in Enum.GetValues<CrashOperation>().OrderBy(_ => _random.Next()))
                _operations.Enqueue(operation);
        return _operations.Dequeue();
    }

    /// <summary>Checks the stopped victim's database against its files and against what it advertised.</summary>
    private async Task CheckDownAsync(NodeOnDisk down)
    {
        var wrong = down.Complete.Where(slice => !_corrupted.Contains(slice) && !down.IsIntact(slice)).ToList();
        Assert.True(wrong.Count == 0, $"recorded as complete but corrupt on disk: {wrong.Format()}");

        var advertised = await GetHeldAsync(Seeder, Victim);
        var unbacked = advertised.Except(down.Complete).Except(_corrupted).ToList();
        Assert.True(unbacked.Count == 0, $"advertised and not recorded: {unbacked.Format()}");

        var donor = await GetHeldAsync(Donor);
        var bad = donor.Where(slice => !NodeOnDisk.IsIntact(
            Swarm.GetDonation(2), _models[slice.Model], slice.Slice)).ToList();
        Assert.True(bad.Count == 0, $"held by the other donor but corrupt on its disk: {bad.Format()}");
        var gone = _kept.Except(down.Verified).Except(_corrupted).Except(donor).ToList();
        Assert.True(
            gone.Count == 0,
            $"neither donor has {gone.Format()} any more; in the victim's trash {down.Trash.Format()}");
        _kept.UnionWith(down.Verified);
        _kept.UnionWith(donor);
    }

    /// <summary>
    /// Checks that the restarted victim still holds its slices and did not fetch them again. Returns the number of
    /// bytes received beyond those that were missing.
    /// </summary>
    private async Task<long> CheckUpAsync(NodeOnDisk down, IReadOnlyDictionary<SliceName, long> intactBytes)
    {
        var before = Victim.Log.LastIndexOf("-- start", StringComparison.Ordinal);
        // A node whose leases expired while it was down republishes them on its first tick.
        await Swarm.UntilAsync(
            async () =>
            {
                var held = await GetHeldAsync(Victim);
                return down.Verified.Except(held).Except(_corrupted).All(slice => WasReleased(slice, before));
            },
            $"the victim to hold its slices from before the kill ({down.Verified.Format()})", _models.Keys.First(),
            _recoveryTimeout);
        await Swarm.WaitForPeersAsync(Victim, 2);

        var received = await Victim.GetReceivedBytesAsync();
        // Claims first, so that a slice that completes between the two queries is in one of them.
        var now = await GetHeldAsync(Victim, Victim, claims: true);
        now.UnionWith(await GetHeldAsync(Victim));
        var fetched = now.Union(_corrupted).Union(down.Suspect).Except(down.Complete.Except(_corrupted));
        var missing = fetched.Sum(
            slice => GetSliceBytes(slice) - (_corrupted.Contains(slice) ? 0 : intactBytes[slice]));
        var excess = Math.Max(0, received - missing);
        Assert.True(
            excess <= 2 * _models.Values.First().PieceLength,
            $"received {received} bytes, but only {missing} were missing from {now.Format()}");
        return excess;
    }

    private bool IsRepaired(SliceName slice) =>
        NodeOnDisk.IsIntact(Swarm.GetDonation(1), _models[slice.Model], slice.Slice);

    private bool WasReleased(SliceName slice, int from) => Victim.Log.IndexOf(
        $"{slice.Model}: moved slice {slice.Slice} ", from, StringComparison.Ordinal) >= 0;

    /// <summary>Waits for the corrupted slices to be found and repaired.</summary>
    private async Task RepairAsync()
    {
        await Swarm.UntilAsync(
            async () =>
            {
                var verified = await Victim.RunAsync("verify");
                Assert.True(verified.ExitCode is 0 or 6, verified.ToString());
                // A slice that was handed over before the corruption was found stays corrupt until it is deleted.
                var elsewhere = await GetHeldAsync(Donor);
                return _corrupted.All(slice => elsewhere.Contains(slice) || IsRepaired(slice));
            },
            $"{_corrupted.Format()} to be repaired", _corrupted.First().Model);
        _corrupted.RemoveWhere(IsRepaired);
        // Three bad pieces in one day drain the donation, so donate again.
        await Swarm.DonateAsync(1, "400MB");
    }

    private async Task<SortedSet<SliceName>> GetHeldAsync(
        DaemonProcess observer, DaemonProcess holder, bool claims = false)
    {
        var all = new SortedSet<SliceName>();
        foreach (var model in _models.Values) all.UnionWith(await model.GetHeldAsync(observer, holder, claims));
        return all;
    }

    private long GetSliceBytes(SliceName slice) => _models[slice.Model].GetSliceBytes(slice.Slice);

    private string GetSourceFolder(string model) => Swarm.At("models", model);
}
