using System.Net;
using System.Text;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Node.Storage.Scrub;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Node.State.Store;

/// <summary>A node starts despite a damaged database, and loses as little as possible.</summary>
public sealed class CorruptDatabaseRecoveryTests : IDisposable
{
    private const long Now = 1_800_000_000_000;
    private const int Page = 4096;

    private static readonly NetworkId _network = new(Hash256.Compute("network"u8));
    private static readonly LocalModelKey _donated = new(Hash256.Compute("donated"u8), "/disk/models/donated");
    private static readonly LocalModelKey _inPlace = new(Hash256.Compute("in place"u8), "/home/me/model");

    private static readonly Donation _donation =
        new(Guid.Parse("11111111-2222-3333-4444-555555555555"), "/disk", 5_000, 100, Now, Returning: false);

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    private string DatabasePath => StoreFiles.GetDatabasePath(_folder);

    /// <summary>The last 2 to 32 pages truncated or zeroed, plus lengths that are not page-aligned.</summary>
    public static TheoryData<bool, int> DamageCases()
    {
        var damages = new TheoryData<bool, int>();
        foreach (var isTruncated in new[] { true, false })
        {
            foreach (var pages in Enumerable.Range(1, 16)) damages.Add(isTruncated, pages * 2 * Page);
            foreach (var bytes in new[] { 1, 512, 5_000, 70_001, int.MaxValue }) damages.Add(isTruncated, bytes);
        }
        return damages;
    }

    [Theory]
    [MemberData(nameof(DamageCases))]
    public void Open_TailLost_RestoresBackup(bool isTruncated, int bytes)
    {
        var last = Fill(withBackup: true);
        DamageTail(isTruncated, bytes);
        var damaged = File.ReadAllBytes(DatabasePath);

        using var store = StoreFiles.Open(_folder);

        if (store.LastRecovery is not { } rescue)
        {
            Assert.True(bytes < Page, $"losing the last {bytes} bytes should have triggered a rescue");
            return;
        }
        Assert.NotNull(rescue.CopyMs);
        Assert.Equal(damaged, File.ReadAllBytes(rescue.Aside));
        AssertOwnerStateKept(store);
        Assert.Equal(500, store.Records.Count());
        Assert.True(store.Sequence.Next(0) > last, "a sequence number was reused");
    }

    [Theory]
    [MemberData(nameof(DamageCases))]
    public void Open_TailLostWithoutBackup_SalvagesReadableData(bool isTruncated, int bytes)
    {
        var last = Fill(withBackup: false);
        DamageTail(isTruncated, bytes);

        using var store = StoreFiles.Open(_folder);

        Assert.True(store.Sequence.Next(0) > last, "a sequence number was reused");
        // Unless the entire file is lost, the small tables at its start are still readable.
        if (bytes != int.MaxValue) AssertOwnerStateKept(store);
        // Damage within the last page may touch no data, and an empty file is opened as a new database.
        var mayGoUnnoticed = bytes < Page || (isTruncated && bytes == int.MaxValue);
        if (mayGoUnnoticed && store.LastRecovery is null) return;
        Assert.True(store.WasRebuilt);
        Assert.Empty(store.Models.List());
    }

    /// <summary>In a small file, the schema table itself is near the end.</summary>
    [Theory]
    [InlineData(true, 1)]
    [InlineData(true, 10)]
    [InlineData(false, 10)]
    [InlineData(false, 25)]
    public void Open_TailOfSmallFileLostWithoutBackup_SalvagesNetworkAndDonations(bool isTruncated, int pages)
    {
        var last = Fill(withBackup: false, records: 3);
        DamageTail(isTruncated, pages * Page);
        using var store = StoreFiles.Open(_folder);
        Assert.NotNull(store.LastRecovery);
        Assert.Equal(_network, store.Membership.Get()?.Network);
        Assert.Equal(_donation, Assert.Single(store.Donations.List()));
        Assert.True(store.Sequence.Next(0) > last, "a sequence number was reused");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Open_RandomCorruption_Succeeds(bool withBackup)
    {
        const ulong seed = 20_261_220;
        var random = new SplitMix64(seed);
        var last = Fill(withBackup);
        var intact = File.ReadAllBytes(DatabasePath);
        for (var round = 0; round < 40; round++)
        {
            using var folder = CopyStateFolder();
            var bytes = (byte[])intact.Clone();
            var at = (int)(random.Next() % (ulong)bytes.Length);
            var length = Math.Min(bytes.Length - at, 1 + (int)(random.Next() % (3 * Page)));
            for (var n = at; n < at + length; n++) bytes[n] = (byte)random.Next();
            File.WriteAllBytes(StoreFiles.GetDatabasePath(folder), bytes);

            using var store = StoreFiles.Open(folder);
            var context = $"seed {seed}, round {round}: {length} bytes at {at}";
            Assert.True(store.Sequence.Next(0) > last, context);
            if (withBackup && store.LastRecovery is not null) AssertOwnerStateKept(store);
            Assert.True(store.Records.LoadAll().Count <= 500, context);
            _ = (store.Membership.Get(), store.Donations.List(), store.Models.List(), store.Peers.Load(10));
        }
    }

    [Fact]
    public void Open_FromBackup_RequiresReverification()
    {
        Fill(withBackup: true);
        DamageTail(isTruncated: true, 10 * Page);
        using var store = StoreFiles.Open(_folder);
        Assert.True(store.Models.Find(_inPlace)!.Verified.IsEmpty);
        Assert.Equal([0, 1], store.Scrubs.ListSuspect(_inPlace));
        // The folder's generation is higher, which marks the store as stale and forces a full re-verification.
        Assert.Equal((0, 0), store.Donations.GetGenerations(_donation.Id));
    }

    [Fact]
    public void Open_DatabaseMissing_RestoresBackup()
    {
        Fill(withBackup: true);
        File.Delete(DatabasePath);
        using var store = StoreFiles.Open(_folder);
        AssertOwnerStateKept(store);
    }

    [Fact]
    public void Open_BackupAlsoDamaged_SalvagesReadableData()
    {
        Fill(withBackup: true);
        DamageTail(isTruncated: true, 10 * Page);
        File.WriteAllText(DatabasePath + ".copy", "no database either");
        using var store = StoreFiles.Open(_folder);
        Assert.Null(store.LastRecovery!.CopyMs);
        AssertOwnerStateKept(store);
    }

    [Fact]
    public void Open_EmptyDatabaseWithWal_PreservesWal()
    {
        using var store = StoreFiles.Open(_folder);
        store.Records.Upsert(CreateRecords(10));
        using var crashed = StoreFiles.SnapshotAsCrashed(_folder);
        File.WriteAllBytes(StoreFiles.GetDatabasePath(crashed), []);
        var log = File.ReadAllBytes(StoreFiles.GetDatabasePath(crashed) + "-wal");

        using var after = StoreFiles.Open(crashed);

        Assert.Equal(log, File.ReadAllBytes(after.LastRecovery!.Aside + "-wal"));
    }

    [Fact]
    public void Open_RescueFails_ReportsFileAndRemedy()
    {
        Fill(withBackup: true);
        DamageTail(isTruncated: true, 10 * Page);
        // Put a non-empty folder at the backup's path, so that a file cannot replace it.
        File.Delete(DatabasePath + ".copy");
        Directory.CreateDirectory(DatabasePath + ".copy/in-the-way");
        var before = StoreFiles.ComputeFingerprint(_folder);

        var error = Assert.Throws<DatabaseCorruptException>(() => StoreFiles.Open(_folder));

        Assert.Equal(DatabasePath, error.DatabasePath);
        Assert.Contains(DatabasePath, error.Message, StringComparison.Ordinal);
        Assert.Contains("cannot be replaced", error.Message, StringComparison.Ordinal);
        Assert.Contains("start the daemon again", error.Message, StringComparison.Ordinal);
        Assert.Equal(before, StoreFiles.ComputeFingerprint(_folder));
    }

    [Fact]
    public void Open_RepeatedDamage_KeepsThreeFiles_UntilRescueIsCleared()
    {
        Fill(withBackup: false);
        for (var time = 1; time <= 5; time++)
        {
            DamageTail(isTruncated: true, 2 * Page);
            using var store = StoreFiles.Open(_folder);
            Assert.EndsWith($".damaged-{time}", store.LastRecovery!.Aside, StringComparison.Ordinal);
            AssertOwnerStateKept(store);
        }
        Assert.Equal(3, ListDamagedFiles().Count(path => char.IsDigit(path[^1])));
        using (var store = StoreFiles.Open(_folder))
        {
            store.ClearLastRecovery();
            Assert.Null(store.LastRecovery);
        }
        Assert.Empty(ListDamagedFiles());
        using var later = StoreFiles.Open(_folder);
        Assert.Null(later.LastRecovery);
    }

    [Fact]
    public async Task SaveBackup_DuringWrites_ContainsEarlierWrites()
    {
        using var store = StoreFiles.Open(_folder);
        store.Records.Upsert(CreateRecords(3_000));
        using var stop = new CancellationTokenSource();
        var writer = Task.Run(() =>
        {
            while (!stop.IsCancellationRequested) store.Sequence.JumpAbove(store.Sequence.Next(Now) + 2_000);
        });
        for (var n = 0; n < 5; n++) store.SaveBackup(CancellationToken.None);
        await stop.CancelAsync();
        await writer;
        Assert.Equal(["ok", "3000"], StoreFiles.RunSql(
            DatabasePath + ".copy", "PRAGMA integrity_check", "SELECT count(*) FROM record"));
    }

    [Fact]
    public void SaveBackup_DamagedDatabase_FailsAndKeepsOldBackup()
    {
        Fill(withBackup: true);
        var copy = File.ReadAllBytes(DatabasePath + ".copy");
        using (var store = StoreFiles.Open(_folder))
        {
            DamageTail(isTruncated: false, 20 * Page);
            Assert.Throws<DatabaseCorruptException>(() => store.SaveBackup(CancellationToken.None));
        }
        Assert.Equal(copy, File.ReadAllBytes(DatabasePath + ".copy"));
        using var reopened = StoreFiles.Open(_folder);
        AssertOwnerStateKept(reopened);
    }

    [Fact]
    public async Task IrreplaceableChange_IsSignalledOnlyForLocalState()
    {
        using var store = StoreFiles.Open(_folder);
        Assert.True(await HasChangedAsync(store), "startup must trigger a backup");
        store.Records.Upsert(CreateRecords(10));
        Assert.False(await HasChangedAsync(store));
        store.Limits.Save([new RateLimitRule([], 5, 5)]);
        Assert.True(await HasChangedAsync(store));
        store.Limits.Save([]);
        Assert.True(await HasChangedAsync(store));
        store.Donations.Save(_donation);
        store.Values.Drain.Save(new NodeDrainRequest(Now, null));
        Assert.True(await HasChangedAsync(store));
        store.Values.Drain.Save(null);
        Assert.True(await HasChangedAsync(store));
        Assert.False(await HasChangedAsync(store));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task NewModel_NeedsNoBackup_AndComesBackFromAnIntactSupplement(bool isIntact)
    {
        var entry = ScrubbedModel.Describe(ScrubbedModel.Files).Entry;
        using (var store = StoreFiles.Open(_folder))
        {
            store.Offers.Save([new PendingOffer(entry with { ModelId = _donated.Model }, Now)]);
            await HasChangedAsync(store);
            store.SaveBackup(default);
            store.Offers.Remove([_donated.Model]);
            store.Entries.Save(entry);
            store.Models.Add(_inPlace with { Model = entry.ModelId }, donation: null, []);
            store.Offers.Save([new PendingOffer(entry, Now)]);
            store.Peers.Upsert([new KnownPeer(new NodeId(_network.Hash), IPEndPoint.Parse("127.0.0.1:1"), Now)]);
            Assert.False(await HasChangedAsync(store));
            store.RecentModels.Write(store.RecentModels.Render([entry], []));
        }
        File.WriteAllText(DatabasePath, "no database");
        if (!isIntact) File.AppendAllText(DatabasePath + ".recent", "x");

        using var rescued = StoreFiles.Open(_folder);

        Assert.Equal(isIntact, rescued.Peers.Load(1).Count > 0);
        Assert.Equal(isIntact, rescued.Entries.Get(entry.ModelId) is not null);
        Assert.Equal(isIntact ? entry.ModelId : _donated.Model, Assert.Single(rescued.Offers.List()).Entry.ModelId);
    }

    [Fact]
    public async Task IrreplaceableChange_IsSignalledForSettings_ButNotForCounters()
    {
        using var store = StoreFiles.Open(_folder);
        await HasChangedAsync(store);
        Action[] changes =
        [
            () => store.Pins.Set(_donated.Model, isPinned: true),
            () => store.Pins.Set(_donated.Model, isPinned: false),
            () => store.Unshared.AddWithLocalRule(_donated.Model),
            () => store.Declines.Remove(UnsharedModelStore.FirstLocalRule),
            () => store.Values.TrafficCap.Save(1_000),
            () => store.Values.TrafficCap.Save(2_000),
            () => store.Values.Pause.Save(new NodePauseRequest(UntilMs: null)),
            () => store.Values.SingleCopyNetwork.Save(_network.ToString()),
            () => store.Values.GatedRepository("org/model").Save(true),
        ];
        foreach (var (index, change) in changes.Index())
        {
            change();
            Assert.True(await HasChangedAsync(store), $"change {index} must trigger a backup");
        }
        store.Values.Shortage(_donation.Id).Save(5);
        store.Values.UploadTotal.Save(new UploadTotal(1, Now));
        Assert.False(await HasChangedAsync(store));
    }

    [Fact]
    public void Open_TailLostWithoutBackup_SalvagesSettings_ButNoDeadline()
    {
        var recipient = new NotificationRecipient("me@example.org");
        using (var before = StoreFiles.Open(_folder))
        {
            before.Pins.Set(_donated.Model, isPinned: true);
            before.Unshared.AddWithLocalRule(_inPlace.Model);
            before.Values.TrafficCap.Save(1_000);
            before.Notifications.Add(recipient);
            before.Offers.Restrict(_donated.Model, OfferRestriction.Private);
            before.Values.Drain.Save(new NodeDrainRequest(Now, Now + 1));
        }
        Fill(withBackup: false);
        DamageTail(isTruncated: true, 10 * Page);

        using var store = StoreFiles.Open(_folder);

        Assert.True(store.WasRebuilt);
        Assert.Equal([_donated.Model], store.Pins.List());
        Assert.Equal([_inPlace.Model], store.Unshared.List());
        Assert.Equal(1_000, store.Values.TrafficCap.Get());
        Assert.Equal([recipient], store.Notifications.ListRecipients());
        Assert.Equal(OfferRestriction.Private, store.Offers.GetRestrictions()[_donated.Model]);
        Assert.Null(store.Values.Drain.Get());
    }

    private static Task<bool> HasChangedAsync(NodeStore store) =>
        store.WaitForIrreplaceableChangeAsync(TimeSpan.Zero, CancellationToken.None);

    private ulong Fill(bool withBackup, int records = 500)
    {
        using var store = StoreFiles.Open(_folder);
        store.Membership.Join(
            _network, new byte[] { 1, 2, 3 }, [new InviteBootstrapPeer(IPEndPoint.Parse("127.0.0.1:7"), null)]);
        store.Donations.Save(_donation);
        store.Values.Labels.Save(new FailureDomainLabels("me", "home", 0, ""));
        store.Records.Upsert(CreateRecords(records));
        store.Models.Add(_donated, _donation.Id, []);
        store.Models.Add(_inPlace, donation: null, []);
        foreach (var key in new[] { _donated, _inPlace })
        {
            store.Models.MarkSliceVerified(key, 0);
            store.Models.MarkSliceVerified(key, 1);
        }
        store.Donations.SaveGenerations(_donation.Id, 4, 4);
        if (withBackup) store.SaveBackup(CancellationToken.None);
        // Advance the sequence past the backup, with the clock frozen.
        for (var n = 0; n < 5_000; n++) store.Sequence.Next(Now);
        return store.Sequence.Next(Now);
    }

    private void DamageTail(bool isTruncated, int bytes)
    {
        using var file = SharedFile.OpenWrite(DatabasePath);
        var left = Math.Max(0, file.Length - bytes);
        var length = file.Length;
        file.SetLength(left);
        if (!isTruncated) file.SetLength(length);
    }

    private static void AssertOwnerStateKept(NodeStore store)
    {
        Assert.Equal(_network, store.Membership.Get()?.Network);
        Assert.Equal(_donation, Assert.Single(store.Donations.List()));
        Assert.Equal("home", store.Values.Labels.Get().Site);
    }

    private IEnumerable<string> ListDamagedFiles() => Directory.EnumerateFiles(_folder.Root, "*.damaged-*");

    private TempFolder CopyStateFolder()
    {
        var copy = new TempFolder();
        foreach (var path in Directory.EnumerateFiles(_folder.Root)) File.Copy(path, copy.At(Path.GetFileName(path)));
        return copy;
    }

    private static IEnumerable<StoredRecord> CreateRecords(int count) => Enumerable.Range(0, count).Select(
        n => new StoredRecord(
            new StoredRecordKey(NodeId.FromPublicKey(Encoding.ASCII.GetBytes($"{n}")), Kind: 3, Subject: default),
            Seq: 1, ExpiresMs: 1, new byte[] { 1, 2, 3 }.Concat(new byte[700]).ToArray()));
}
