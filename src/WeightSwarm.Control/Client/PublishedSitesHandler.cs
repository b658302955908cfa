using System.Collections.Concurrent;
using WeightSwarm.Control.Models;
using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Export.Restore;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Client;

/// <summary>Handles <c>ls</c>, <c>find</c> and <c>restore</c> with <c>--from URL</c> in the caller's process.</summary>
public sealed class PublishedSitesHandler : IDisposable
{
    private const int MaxConcurrentReads = 8, MinCommitDigits = 7;

    private readonly List<PublishedSite> _sites = [];
    private readonly Action<string> _warn;

    /// <summary>The commit that a name means on one site, and the warnings that apply if it is restored.</summary>
    private sealed record SiteMatch(PublishedSite Site, ModelCommit Commit, ResolvedName Name, List<string> Warnings)
    {
        /// <summary>Whether the user's link has the site's key.</summary>
        public bool IsPinned => Site.Address.Key is not null;
    }

    private PublishedSitesHandler(Action<string> warn) => _warn = warn;

    /// <summary>Whether errors may suggest <c>--anywhere</c>, which a machine on loopback cannot use.</summary>
    public bool CanSearch { get; set; } = true;

    /// <summary>The sites whose catalogues were read.</summary>
    public IEnumerable<CatalogueSite> Sites => _sites.Select(site => new CatalogueSite
    {
        Name = site.Catalogue.Name,
        Url = site.Address.Root.AbsoluteUri,
        PinnedUrl = site.PinnedLink,
        Pinned = site.Address.Key is not null,
        UpdatedMs = (ulong)site.Catalogue.UpdatedMs,
    });

    /// <summary>Whether a value of <c>--from</c> names a site instead of a disk.</summary>
    public static bool IsUrl(string text) => SiteAddress.IsUrl(text);

    /// <summary>Reads the catalogues concurrently. Dead or parked sites go to <paramref name="warn"/>.</summary>
    /// <exception cref="CommandException">A URL is invalid, a site fails verification, or none responds.</exception>
    public static async Task<PublishedSitesHandler> OpenAsync(
        IEnumerable<string> urls, ProxyEnvironmentVariables proxies, DaemonOptions network, TimeProvider time,
        Action<string> warn, CancellationToken cancellation)
    {
        var (handler, errors) = (new PublishedSitesHandler(warn), new List<CommandException>());
        var addresses = urls.Select(SiteAddress.Parse).Distinct().ToList();
        var openings = addresses.ConvertAll(one => PublishedSite.OpenAsync(one, proxies, network, time, cancellation));
        foreach (var opening in openings)
        {
            try
            {
                handler._sites.Add(await opening);
            }
            catch (CommandException e)
            {
                errors.Add(e);
            }
        }
        // A dead site is only a warning while another responds, but a forged one never is.
        var fatal = handler._sites.Count == 0 ? errors.FirstOrDefault() : errors.Find(IsForgery);
        foreach (var error in errors.Where(error => error != fatal)) warn(error.Message);
        if (network.IsBound && errors.Exists(error => error.Code == ErrorCode.SiteUnreachable))
            warn(StandaloneOptions.DescribeBinding(network));
        if (fatal is null) return handler;
        handler.Dispose();
        throw fatal;
    }

    /// <summary>Lists the models by name, once for each site that has them.</summary>
    public IEnumerable<ModelOnSite> List() => _sites
        .SelectMany(site => site.Catalogue.Models.Select(model => Map(site, model)))
        .OrderBy(listed => listed.Model.Name, StringComparer.Ordinal);

    /// <summary>Searches the catalogues as <c>find</c> searches a network, and then the sites' file lists.</summary>
    /// <exception cref="CommandException">Nothing matches, or a file list fails verification.</exception>
    public async Task<FindSitesOutput> FindAsync(FindRequest request, CancellationToken cancellation)
    {
        var listed = _sites.SelectMany(site => site.Catalogue.Models.Select(model => (Site: site, Model: model)));
        var text = _sites.Aggregate(request.Text, (current, site) => site.ResolveVersion1(current));
        List<ModelCommit> resolved = [];
        foreach (var site in _sites) resolved.AddRange((await site.ResolveAsync(text, [], cancellation)).Matches);
        var result = CatalogueFuzzySearch.Find(
            text, [.. listed.Select(one => one.Model.Entry)], resolved.ListEntries());
        var named = result.Best.Select(entry => entry.ModelId).ToHashSet();
        var output = new FindSitesOutput { By = FindModelHandler.FormatFoundBy(result.By), Sites = { Sites } };
        output.AlsoMatching.Add(result.ListOtherNames());
        var found = new ConcurrentBag<ModelOnSite>(
            listed.Where(one => named.Contains(one.Model.Entry.ModelId)).Select(one => Map(one.Site, one.Model)));
        if (found.IsEmpty && FindModelHandler.CreateFileQuery(request) is { } query)
        {
            output.By = FindModelHandler.ByFile;
            foreach (var site in _sites) output.Unread += await SearchFilesAsync(site, query, found, cancellation);
        }
        output.Found.Add(found.OrderByDescending(one => one.Copies)
            .ThenBy(one => $"{one.Model.Name} {one.Model.InfoHashV2} {one.Site}", StringComparer.Ordinal));
        return !found.IsEmpty ? output : throw CreateNotFoundError(ErrorCode.NotFound, request.Text + request.Sha256);
    }

    /// <summary>Restores a model from its seeders into a folder, or only verifies that folder.</summary>
    /// <exception cref="CommandException">The model is unknown, ambiguous, forged or unavailable, or its files cannot
    /// be written.</exception>
    public async Task<RestoreResult> RestoreAsync(ClientRestore restore, StandaloneOptions options)
    {
        var cancellation = restore.Cancellation;
        var (matches, name) = await ChooseAsync(restore);
        CheckRequestedCommit(restore.Request.Model, matches.Select(match => match.Commit));
        var (site, (content, _, proof)) = await ReadModelAsync(matches, cancellation);
        CheckRequestedHash(restore.Request.Model, site, content);
        var downloader = new StandaloneDownloader(options, _sites.TrueForAll(s => s.Policy.Loopback), restore.Report)
        {
            Sites = _sites,
        };
        var id = content.Entry.ModelId;
        var commit = matches.Find(match => match.Site == site).Commit;
        SiteModel GetModel(ModelCommit one) => site.Catalogue.Models.First(m => m.Entry.ModelId == one.ModelId);
        if (GetModel(commit).IsLost
            && MainHistory.SuggestEarlier(commit, site.Entries, one => !GetModel(one).IsLost)
                is { Length: > 0 } earlier)
            _warn($"the site's network has lost this revision; {earlier}");
        return await restore.RunAsync(new RestoreSource(content, proof, FetchAsync, ReadAsync)
        {
            Commit = commit.Attachment,
            Globs = name.Files,
            Name = name,
            Policy = new() { IsFromSite = true, Sources = [site.PinnedLink] },
            MissingProof = CommitProofResult.CreateUnavailable("the site lacks the proof that its catalogue lists"),
            Model = Map(site, GetModel(commit), commit).Model,
        });

        Task<byte[]?> ReadAsync(AttachedContent attached) =>
            site.Reader.ReadAttachedAsync(commit, attached, cancellation);

        async Task<long> FetchAsync(RestoreFileSelection selection, RestoreStagingFolder staging)
        {
            await downloader.Seeders.AddAsync(options.Peers, _ => true, cancellation);
            foreach (var holder in _sites.Where(one => one.Entries.Any(entry => entry.ModelId == id)))
                await downloader.Seeders.AddAsync(holder.Catalogue.Seeders, holder.AllowsSeeder, cancellation);
            return await downloader.FetchAsync(selection.ToTorrent(), staging, cancellation);
        }
    }

    /// <inheritdoc />
    public void Dispose()
    {
        foreach (var site in _sites) site.Client.Dispose();
    }

    private static bool IsForgery(CommandException error) =>
        error is { ExitCode: ExitCode.VerificationFailed } and not NoCatalogueException;

    /// <summary>Finds the one model that a name means on each site that has it, and the files to restore.</summary>
    private async Task<(List<(PublishedSite Site, ModelCommit Commit)>, ResolvedName)> ChooseAsync(
        ClientRestore restore)
    {
        var (name, cancellation) = (restore.Request.Model, restore.Cancellation);
        List<SiteMatch> matches = [];
        List<(PublishedSite Site, CommandException Error)> failures = [];
        // Each site is searched separately, so that one site's entry cannot supersede another's.
        foreach (var site in _sites)
        {
            try
            {
                var found = await site.ResolveAsync(name, restore.Globs, cancellation);
                if (found.Revision is null) continue;
                List<string> warnings = [];
                found = await new RestoreChoice(warnings.Add).ChooseAsync(
                    found, one => site.HasAttachedAsync(one, cancellation), "its page on the site lists its files");
                matches.Add(new SiteMatch(site, found.Commit!, found, warnings));
            }
            catch (CommandException e) when (!IsForgery(e) && e.Code != ErrorCode.Ambiguous)
            {
                failures.Add((site, e));
            }
        }

        ImmutableArray<ModelCommit> models = [.. matches.Select(match => match.Commit).DistinctBy(e => e.ModelId)];
        if (models.Length > 1) throw NameLookup.CreateAmbiguousError(name, models);
        foreach (var (site, error) in failures)
        {
            // A site that knows the name must not be overruled by another site's model.
            if (models.IsEmpty || !await MeansOnlyAsync(site, name, models[0].ModelId, cancellation)) throw error;
            _warn(error.Message);
        }
        if (models.IsEmpty) throw CreateNotFoundError(ErrorCode.NoSuchModel, name);

        var ranked = RankByTrust(matches);
        ranked[0].Warnings.ForEach(_warn);
        return (ranked.ConvertAll(match => (match.Site, match.Commit)), ranked[0].Name);
    }

    /// <summary>Whether a name, without its quantisation, means one given model on a site and no other.</summary>
    private static async Task<bool> MeansOnlyAsync(
        PublishedSite site, string name, Hash256 model, CancellationToken cancellation)
    {
        var untagged = MagnetLink.IsMagnetLink(name) ? name : ModelReference.Parse(name).SplitTag().Reference.Format();
        var known = await site.ResolveAsync(untagged, [], cancellation);
        return known.Revision is not null && known.RequireEntries().All(one => one.ModelId == model);
    }

    /// <summary>Keeps the sites that agree on the commit. Those with a proof come first, then the pinned.</summary>
    private static List<SiteMatch> RankByTrust(List<SiteMatch> matches)
    {
        // Anyone can prove a commit of their own, so the most trusted site chooses which of the model's it is.
        var mostTrusted = matches.Find(match => match.IsPinned) ?? matches[0];
        var files = mostTrusted.Commit.Attachment?.ManifestHash;
        return
        [
            .. matches.Where(match => match.Commit.Attachment?.ManifestHash == files)
                .OrderBy(match => (match.Commit.ProofHash is null, !match.IsPinned)),
        ];
    }

    private async Task<(PublishedSite, SiteModelMetadata)> ReadModelAsync(
        List<(PublishedSite Site, ModelCommit Commit)> matches, CancellationToken cancellation)
    {
        var (site, commit) = matches[0];
        try
        {
            return (site, await site.Reader.ReadModelAsync(commit.Entry, cancellation, isMirrored: false));
        }
        catch (CommandException e) when (matches.Count > 1 && !IsForgery(e))
        {
            _warn(e.Message);
            return await ReadModelAsync(matches[1..], cancellation);
        }
    }

    // Aliases and refs are a site's claims, and only the revision can be proved.
    private static void CheckRequestedCommit(string name, IEnumerable<ModelCommit> entries)
    {
        var (reference, _) = ModelReference.Parse(name).SplitTag();
        var commit = reference.Revision;
        if (commit.Length < MinCommitDigits || !commit.All(char.IsAsciiHexDigit)) return;
        if (entries.FirstOrDefault(entry => !entry.Revision.StartsWith(commit, StringComparison.OrdinalIgnoreCase)
            && !SubstituteCommitId.StandsFor(commit, entry.Id)
            && !$"{entry.ModelId}".StartsWith(commit, StringComparison.OrdinalIgnoreCase)) is { } other)
            throw new CommandException(
                ErrorCode.VerificationFailed,
                $"the site offers revision {other.Revision} for the commit {commit}, without proof that their files " +
                $"are the same; to accept it, restore {ShellQuoting.Quote($"{other.Model}@{other.Revision}")}");
    }

    // A catalogue only claims that a v1 link belongs to a model.
    private static void CheckRequestedHash(string name, PublishedSite site, ModelContent content)
    {
        var hash = MagnetLink.Parse(name)?.InfoHashes.Last() ?? (site.ResolveVersion1(name) == name ? "" : name);
        if (hash.Length != 2 * Sha1.Size) return;
        ImmutableArray<byte>[] own = [content.Metainfo.InfoHashV1, content.Metainfo.GetVersion1InfoHash()];
        if (!own.Any(one => Convert.ToHexString(one.AsSpan()).Equals(hash, StringComparison.OrdinalIgnoreCase)))
            throw new CommandException(
                ErrorCode.VerificationFailed,
                $"{site.Address.Root} lists the torrent {hash} as {content.Entry.Model}, which has another " +
                "info-hash; restore that model by name, or the link without --from");
    }

    /// <summary>Adds a site's models that have a matching file. Returns the number of unread file lists.</summary>
    private async Task<uint> SearchFilesAsync(
        PublishedSite site, ManifestFileQuery query, ConcurrentBag<ModelOnSite> found, CancellationToken cancellation)
    {
        var (unread, unanswered, errors) = ((uint)site.Entries.Length, 0, new ConcurrentQueue<string>());
        var options = new ParallelOptions
        {
            MaxDegreeOfParallelism = MaxConcurrentReads,
            CancellationToken = cancellation,
        };
        // A site that stops responding must not cost one timeout for each of its models.
        var models = site.Catalogue.Models.TakeWhile(_ => unanswered < MaxConcurrentReads);
        await Parallel.ForEachAsync(models, options, async (model, token) =>
        {
            try
            {
                var files = (await site.Reader.ReadManifestAsync(model.Entry.FirstCommit, token)).Files
                    .Where(query.Matches).Select(ModelReplyMapper.Map).ToList();
                if (files.Count > 0) found.Add(new ModelOnSite(Map(site, model)) { MatchingFiles = { files } });
                Interlocked.Decrement(ref unread);
            }
            catch (CommandException e) when (!IsForgery(e))
            {
                errors.Enqueue(e.Message);
                if (e.Code == ErrorCode.SiteUnreachable) Interlocked.Increment(ref unanswered);
            }
        });
        if (errors.TryPeek(out var first)) _warn($"{Plural.Format(unread, "model")} could not be searched: {first}");
        return unread;
    }

    private CommandException CreateNotFoundError(ErrorCode code, string name) => new(
        code,
        $"'{name}' is not listed at {string.Join(" or ", _sites.Select(site => site.Address.Root))}; " +
        NameSuggestions.FormatQuestion(ModelNameHints.Suggest(name, [.. _sites.SelectMany(s => s.Entries)])) +
        $"`weightswarm ls --from {string.Join(' ', _sites.Select(site => ShellQuoting.Quote(site.PinnedLink)))}` " +
        $"lists the models{(CanSearch ? NameQuery.Suggest(name) : "")}");

    private static ModelOnSite Map(PublishedSite site, SiteModel model, ModelCommit? commit = null)
    {
        commit ??= model.Entry.GetLatestCommit();
        var info = new ModelInfo(ModelReplyMapper.Map(null, [commit])[0])
        {
            State = ModelState.Active.ToName(),
            Selection = site.Labels.GetSelection(model.Entry),
            TargetCopies = (uint)model.Target,
            AddedMs = (ulong)model.AddedMs,
        };
        info.Warnings.Clear();
        info.Warnings.Add(ModelWarnings.List(model, commit));
        return new ModelOnSite
        {
            Model = info,
            Site = site.PinnedLink,
            Health = model.Health,
            Copies = (uint)model.Copies,
            Vanished = model.IsVanished,
        };
    }
}
