using System.IO.Compression;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Sites;

/// <summary>
/// A model's verified metadata from a site. <c>Proof</c> is null if the entry names none. It matches the manifest;
/// files that Git stores directly can be compared with it only once they are downloaded.
/// </summary>
public sealed record SiteModelMetadata(ModelContent Content, byte[] Torrent, byte[]? Proof);

/// <summary>Thrown when a site's address serves something other than a catalogue, as a parked domain does.</summary>
public sealed class NoCatalogueException(string message)
    : CommandException(ErrorCode.SiteInvalid, message);

/// <summary>
/// Reads an untrusted site. The catalogue must match its signature and the link's key, and every other file its hash in
/// the catalogue. Every failure is a <see cref="CommandException"/>. Thread-safe.
/// </summary>
public sealed class SiteReader(RestrictedHttpClient http, SiteAddress site, TimeProvider time)
{
    private const int MaxAttempts = 3, ChunkBytes = 64 << 10;
    private static readonly TimeSpan _chunkTimeout = TimeSpan.FromSeconds(30), _retryDelay = TimeSpan.FromSeconds(1);

    internal SiteAddress Site => site;

    private Func<int, CancellationToken, Task>? OnReceived { get; init; }

    /// <summary>Returns a reader of the same site that awaits a callback with the size of each block.</summary>
    internal SiteReader Limit(Func<int, CancellationToken, Task> onReceived) =>
        new(http, site, time) { OnReceived = onReceived };

    /// <summary>Fetches the catalogue and checks its signature, or throws <see cref="CommandException"/>.</summary>
    public Task<SiteCatalogue> ReadCatalogueAsync(CancellationToken cancellation) =>
        ReadCatalogueAsync(CheckLinkKey, cancellation);

    /// <summary>Reads the catalogue, unless <paramref name="checkKey"/> throws for its key's fingerprint.</summary>
    internal async Task<SiteCatalogue> ReadCatalogueAsync(Action<string> checkKey, CancellationToken cancellation)
    {
        var bytes = await GetAsync(SiteLayout.Catalogue, SiteCatalogueCodec.MaxBytes, cancellation);
        return SiteCatalogueCodec.Read(bytes, checkKey, out var problem, out var isCatalogue)
            ?? throw (isCatalogue ? Refuse(SiteLayout.Catalogue, problem)
                : new NoCatalogueException(Refuse(SiteLayout.Catalogue, problem).Message));
    }

    /// <summary>Fetches a manifest and checks it against its entry, or throws <see cref="CommandException"/>.</summary>
    public async Task<Manifest> ReadManifestAsync(ModelCommit commit, CancellationToken cancellation) =>
        Manifest.Parse(await GetManifestAsync(commit, cancellation)).Manifest
        ?? throw Refuse(SiteLayout.GetPath(commit.ModelId, SiteLayout.Manifest), "is not a valid manifest");

    /// <summary>
    /// Fetches and checks a model's manifest, .torrent and proof, or throws <see cref="CommandException"/>.
    /// Unless the model <paramref name="isMirrored"/>, its proof may be missing, and its files may contradict it.
    /// </summary>
    public async Task<SiteModelMetadata> ReadModelAsync(
        CatalogueEntry entry, CancellationToken cancellation, bool isMirrored = true)
    {
        var manifest = await GetManifestAsync(entry.FirstCommit, cancellation);
        var torrent = await GetAsync(
            entry.FirstCommit, SiteLayout.Torrent, entry.MetainfoHash, entry.MetainfoBytes, cancellation);
        var (content, problem) = ModelContentProvider.Check(entry, manifest, torrent);
        if (content is null) throw Refuse(SiteLayout.GetPath(entry.ModelId, ""), $"cannot be used: {problem}");
        if (entry.ProofHash is not { } hash) return new SiteModelMetadata(content, torrent, null);

        byte[] proof;
        try
        {
            proof = await GetAsync(entry.FirstCommit, SiteLayout.Proof, hash, GitCommitProof.MaxBytes, cancellation);
        }
        catch (CommandException e) when (e.Code == ErrorCode.NotOnSite && !isMirrored)
        {
            return new SiteModelMetadata(content, torrent, null);
        }
        (var commit, problem) = isMirrored ? CommitProofProvider.Check(proof, entry.Revision, content.Manifest)
            : CommitProofProvider.Open(proof, entry.Revision, content.Manifest);
        return commit is not null ? new SiteModelMetadata(content, torrent, proof) : throw Refuse(
            SiteLayout.GetPath(entry.ModelId, SiteLayout.Proof),
            $"does not prove the commit of {entry.Model}: {PlainText.Sanitise(problem)}");
    }

    /// <summary>Fetches a manifest, proof or file of an attached commit; null if the site lacks it.</summary>
    public async Task<byte[]?> ReadAttachedAsync(
        ModelCommit commit, AttachedContent content, CancellationToken cancellation)
    {
        try
        {
            var name = CommitAttachment.GetFileName(content.Hash);
            return await GetAsync(commit, name, content.Hash, content.MaxBytes, cancellation);
        }
        catch (CommandException e) when (e.Code == ErrorCode.NotOnSite)
        {
            return null;
        }
    }

    /// <summary>Whether the site has a file of an attached commit. Its content is neither read nor checked.</summary>
    public async Task<bool> HasAttachedAsync(ModelCommit commit, Hash256 hash, CancellationToken cancellation)
    {
        try
        {
            var path = SiteLayout.GetPath(commit.ModelId, CommitAttachment.GetFileName(hash));
            await GetAsync(path, maxBytes: null, cancellation);
            return true;
        }
        catch (CommandException e) when (e.Code == ErrorCode.NotOnSite)
        {
            return false;
        }
    }

    private void CheckLinkKey(string key)
    {
        if (site.Key is not null && site.Key != key)
            throw new CommandException(
                ErrorCode.WrongSiteKey,
                $"{site.Root.AbsoluteUri} is signed with the key {key}, but {site.Key} was expected. Someone else " +
                "may have replaced the site; ask its publisher for the current link");
    }

    private Task<byte[]> GetManifestAsync(ModelCommit commit, CancellationToken cancellation) => GetAsync(
        commit, commit.IsAttached ? CommitAttachment.GetFileName(commit.ManifestHash) : SiteLayout.Manifest,
        commit.ManifestHash, Manifest.MaxBytes, cancellation);

    private async Task<byte[]> GetAsync(
        ModelCommit commit, string name, Hash256 hash, long maxBytes, CancellationToken cancellation)
    {
        var path = SiteLayout.GetPath(commit.ModelId, name);
        var bytes = await GetAsync(path, maxBytes, cancellation);
        return Hash256.Compute(bytes) == hash ? bytes
            : throw Refuse(path, $"does not match its hash in the signed entry of {commit.Model}");
    }

    /// <summary>Downloads a file. If <paramref name="maxBytes"/> is null, only the response's status is read.</summary>
    private async Task<byte[]> GetAsync(string path, long? maxBytes, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await DownloadAsync(path, maxBytes, cancellation);
            }
            catch (ForbiddenAddressException e)
            {
                throw new CommandException(ErrorCode.AddressRefused, e.Message);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                throw Fail("the server is not responding");
            }
            catch (Exception e) when (e is HttpRequestException or IOException or InvalidDataException)
            {
                if (attempt == MaxAttempts || !IsTransient(e)) throw Fail(PlainText.Sanitise(e.Message));
            }

            await Task.Delay(_retryDelay * attempt, time, cancellation);
        }

        CommandException Fail(string reason) => new(
            ErrorCode.SiteUnreachable,
            $"could not get {site.Root.AbsoluteUri}{path}: {reason}; check the URL, or try again later");
    }

    private static bool IsTransient(Exception e) => e is (IOException and not ConnectionSetupException)
        or HttpRequestException { StatusCode: HttpStatusCode.TooManyRequests or >= HttpStatusCode.InternalServerError };

    private async Task<byte[]> DownloadAsync(string path, long? maxBytes, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(_chunkTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        using var response = await FollowRedirectsAsync(new Uri(site.Root, path), linked.Token);
        if (response.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Gone)
            throw new CommandException(
                ErrorCode.NotOnSite,
                $"{site.Root.AbsoluteUri}{path} does not exist; " + (path == SiteLayout.Catalogue
                    ? "use the URL of a site that `weightswarm publish` wrote"
                    : "try again after the site's next update, or tell its publisher"));
        if (response.StatusCode != HttpStatusCode.OK)
            throw new HttpRequestException($"HTTP status {(int)response.StatusCode}", null, response.StatusCode);
        if (maxBytes is null) return [];

        var (headers, sent) = (response.Content.Headers, await response.Content.ReadAsStreamAsync(linked.Token));
        // Object stores send a file that was uploaded compressed as it is, whatever the request accepts.
        await using var body = headers.ContentEncoding.Intersect(["gzip", "x-gzip"], StringComparer.OrdinalIgnoreCase)
            .Any() ? new GZipStream(sent, CompressionMode.Decompress) : sent;
        using var content = new MemoryStream((int)Math.Min(headers.ContentLength ?? 0, maxBytes.Value));
        var chunk = new byte[ChunkBytes];
        // Only a full chunk extends the timeout, so that a server cannot hold a reader by sending single bytes.
        while (await body.ReadAtLeastAsync(chunk, ChunkBytes, false, linked.Token) is > 0 and var read)
        {
            if (content.Length + read > maxBytes) throw Refuse(path, $"is larger than the {maxBytes} bytes allowed");
            content.Write(chunk, 0, read);
            timeout.CancelAfter(Timeout.InfiniteTimeSpan);
            if (OnReceived is not null) await OnReceived(read, cancellation);
            timeout.CancelAfter(_chunkTimeout);
        }

        return content.Length == content.Capacity ? content.GetBuffer() : content.ToArray();
    }

    private async Task<HttpResponseMessage> FollowRedirectsAsync(Uri url, CancellationToken cancellation)
    {
        for (var hops = 0; hops <= HttpRedirectPolicy.MaxHops; hops++)
        {
            var response = await http.GetAsync(url, range: null, token: "", cancellation);
            if (HttpRedirectPolicy.GetLocation(response) is not { } location) return response;
            response.Dispose();
            url = HttpRedirectPolicy.GetTarget(url, location, out var fault) ?? throw new HttpRequestException(fault);
        }

        throw new HttpRequestException("too many redirects");
    }

    private CommandException Refuse(string path, string problem) => new(
        ErrorCode.SiteInvalid,
        $"{site.Root.AbsoluteUri}{path} {problem}; use another copy of the site, or tell its publisher");
}
