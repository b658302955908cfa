using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Microsoft.Net.Http.Headers;
using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Tests.Support;

/// <summary>One request to the test hub.</summary>
/// <param name="Context">The server's context.</param>
/// <param name="Area">
/// "list", "info", "tree", "git", "resolve", "signed" (the redirect target of files), or, only for a repository with
/// history, "commits" and "refs".
/// </param>
/// <param name="Path">The file's path; empty for the API.</param>
/// <param name="Number">Position among all requests to the area, starting at 1.</param>
/// <param name="Content">The file's bytes; empty for the API.</param>
internal sealed record HubRequest(HttpContext Context, string Area, string Path, int Number, byte[] Content)
{
    public HttpResponse Response => Context.Response;

    /// <summary>First byte requested.</summary>
    public int First => (int)(Range?.From ?? 0);

    /// <summary>Last byte requested.</summary>
    public int Last => (int)(Range?.To ?? Content.Length - 1);

    private RangeItemHeaderValue? Range => Context.Request.GetTypedHeaders().Range?.Ranges.Single();

    /// <summary>Sets the status and headers of a correct response.</summary>
    public void SetSuccessHeaders()
    {
        if (Range is not null)
        {
            Response.StatusCode = StatusCodes.Status206PartialContent;
            Response.Headers.ContentRange = FormattableString.Invariant($"bytes {First}-{Last}/{Content.Length}");
        }
        Response.ContentType = "application/octet-stream";
        Response.ContentLength = Last - First + 1;
    }
}

/// <summary>
/// A loopback server that behaves like Hugging Face: paged listings, redirects to signed URLs for large files, and
/// relative redirects for small ones. Faults can be injected.
/// </summary>
internal sealed class HubUnderTest : IAsyncDisposable
{
    private const int PageModels = 100;

    private readonly WebApplication _app;
    private readonly ConcurrentQueue<string> _log = new();
    private readonly ConcurrentDictionary<string, int> _counts = new();
    private readonly ConcurrentDictionary<string, HubRepository> _models = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<(string Name, string Commit), HubRepository> _commits = new();

    private HubUnderTest(Socket? listener)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseKestrel(
            kestrel => kestrel.Listen(listener?.LocalEndPoint ?? new IPEndPoint(IPAddress.Loopback, 0)));
        if (listener is not null)
            builder.WebHost.UseSockets(sockets => sockets.CreateBoundListenSocket = _ => listener);
        builder.Logging.ClearProviders();
        _app = builder.Build();
        _app.Run(HandleAsync);
    }

    /// <summary>The value for <c>--hub</c>.</summary>
    public string Url => _app.Urls.Single();

    /// <summary>All requests in order: area, path, range, and "token" if one was sent.</summary>
    public IReadOnlyList<string> Log => [.. _log];

    /// <summary>Optionally handles a request itself, and returns true if it did.</summary>
    public Func<HubRequest, Task<bool>> Misbehave { get; set; } = _ => Task.FromResult(false);

    /// <summary>The number of files on each page of a listing.</summary>
    public int PageFiles { get; set; } = 2;

    /// <summary>The number of commits on each page of a history.</summary>
    public int PageCommits { get; set; } = 2;

    /// <summary>Maps the old names of renamed models to their current names.</summary>
    public ConcurrentDictionary<string, string> Renamed { get; } = new(StringComparer.Ordinal);

    /// <summary>Branches other than main, by name. Only their metadata is served.</summary>
    public ConcurrentDictionary<string, HubRepository> Branches { get; } = new(StringComparer.Ordinal);

    /// <summary>The models of each collection, by OWNER/SLUG.</summary>
    public ConcurrentDictionary<string, string[]> Collections { get; } = new(StringComparer.Ordinal);

    /// <summary>The token that unlocks gated models.</summary>
    public string Token { get; set; } = "hf_open";

    public static Task<HubUnderTest> StartAsync(params HubRepository[] models) => StartAsync(listener: null, models);

    /// <summary>Starts the hub on a bound socket, which may be in another network namespace.</summary>
    public static async Task<HubUnderTest> StartAsync(Socket? listener, IEnumerable<HubRepository> models)
    {
        var hub = new HubUnderTest(listener);
        foreach (var model in models) hub.Add(model);
        await hub._app.StartAsync();
        return hub;
    }

    /// <summary>Adds or replaces a model. The metadata of its earlier commits stays available.</summary>
    public void Add(HubRepository model) => _models[model.Name] = _commits[(model.Name, model.Commit)] = model;

    public void Remove(string model) => _models.TryRemove(model, out _);

    public int CountRequests(string area) => _counts.GetValueOrDefault(area);

    /// <summary>Counts the requests for large files that start before the given offset.</summary>
    public int CountFileRequests(int upTo) =>
        _log.Count(line => line.StartsWith("signed model-", StringComparison.Ordinal)
        && int.Parse(line.Split("bytes=")[1].Split('-')[0], CultureInfo.InvariantCulture) < upTo);

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task HandleAsync(HttpContext context)
    {
        var target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?')[0];
        var parts = target.Trim('/').Split('/').Select(Uri.UnescapeDataString).ToArray();
        // A dataset is served like a model of the organisation "datasets/ORG".
        if (Array.IndexOf(parts, "datasets") is var kind and (0 or 1) && parts.Length > kind + 2)
            parts =
            [
                .. parts[0] == "api" ? ["api", "models"] : parts[..kind], $"datasets/{parts[kind + 1]}",
                .. parts[(kind + 2)..],
            ];
        var task = parts switch
        {
            ["api", "models"] => ServeListAsync(context),
            ["api", "collections", var owner, var slug] when Collections.TryGetValue($"{owner}/{slug}", out var ids) =>
                context.Response.WriteAsJsonAsync(new
                {
                    items = ids.Where(_models.ContainsKey)
                        .Select(id => new { type = "model", id, lastModified = _models[id].Modified }),
                }),
            ["api", "models", var org, var model, "commits", var at] when HasHistory($"{org}/{model}") =>
                ServeCommitsAsync(context, _models[$"{org}/{model}"], at),
            ["api", "models", var org, var model, "refs"] when HasHistory($"{org}/{model}") =>
                ServeRefsAsync(context, _models[$"{org}/{model}"]),
            ["api", "models", _, _, "refs"] when !Branches.IsEmpty => context.Response.WriteAsJsonAsync(
                new { branches = Branches.Select(one => new { name = one.Key, targetCommit = one.Value.Commit }) }),
            ["api", "models", _, _, "revision", var at] when Branches.TryGetValue(at, out var branch) =>
                context.Response.WriteAsJsonAsync(branch.GetInfo()),
            ["api", "models", _, _, "tree", var at] when Branches.Values.FirstOrDefault(one => one.Commit == at) is
                HubRepository branch => context.Response.WriteAsJsonAsync(branch.Paths.Select(branch.GetEntry)),
            ["api", "models", var org, var model, "tree", var at, ..] => ServeTreeAsync(context, $"{org}/{model}", at),
            ["api", "models", var org, var model] => ServeInfoAsync(context, $"{org}/{model}", "main"),
            ["api", "models", var org, var model, "revision", var at] => ServeInfoAsync(context, $"{org}/{model}", at),
            ["api", "models", var org, var model, "auth-check"] =>
                _models.GetValueOrDefault($"{org}/{model}") is { IsGated: true }
                && context.Request.Headers.Authorization != $"Bearer {Token}"
                    ? SendErrorAsync(context, 401, "GatedRepo", "Access to this model is restricted.")
                    : Task.CompletedTask,
            [var org, var model, "info", "refs"] =>
                ServeGitAsync(context, $"{org}/{model}", "--http-backend-info-refs"),
            [var org, var model, "git-upload-pack"] => ServeGitAsync(context, $"{org}/{model}"),
            ["signed", var org, var model, .. var path] =>
                ServeFileAsync(context, "signed", $"{org}/{model}", context.Request.Query["commit"].ToString(), path),
            [var org, var model, "resolve", var at, .. var path] =>
                ServeFileAsync(context, "resolve", $"{org}/{model}", at, path),
            _ => SendErrorAsync(context, 404, "", "no such page"),
        };
        await task;
    }

    private async Task<bool> InterceptAsync(HttpContext context, string area, string path, byte[]? content = null)
    {
        var token = context.Request.Headers.Authorization.Count > 0 ? " token" : "";
        _log.Enqueue($"{area} {path} {context.Request.Headers.Range}{token}");
        var number = _counts.AddOrUpdate(area, 1, (_, n) => n + 1);
        return await Misbehave(new HubRequest(context, area, path, number, content ?? []));
    }

    // Private models are listed too, as by a mirror that adds its own token.
    private async Task ServeListAsync(HttpContext context)
    {
        if (await InterceptAsync(context, "list", "")) return;
        var query = context.Request.Query;
        var rows = _models.Values.Where(model => query.ContainsKey("search")
                ? model.Name.Contains(query["search"].ToString(), StringComparison.OrdinalIgnoreCase)
                : model.Name.StartsWith($"{query["author"]}/", StringComparison.Ordinal))
            .Where(model => string.CompareOrdinal(model.Name, query["cursor"]) > 0)
            .OrderBy(model => model.Name, StringComparer.Ordinal).ToList();
        if (rows.Count > PageModels)
            context.Response.Headers.Link =
                $"<{Url}/api/models?author={query["author"]}&cursor={rows[PageModels - 1].Name}>; rel=\"next\"";
        await context.Response.WriteAsJsonAsync(rows.Take(PageModels).Select(model => model.GetInfo()));
    }

    private async Task ServeInfoAsync(HttpContext context, string name, string revision)
    {
        if (await InterceptAsync(context, "info", "")) return;
        if (Renamed.TryGetValue(name, out var currentName))
        {
            context.Response.StatusCode = 307;
            context.Response.Headers.Location = $"/api/{DatasetName.GetTypedPath(currentName)}";
        }
        else if (!_models.TryGetValue(name, out var model))
            await SendErrorAsync(context, 401, "RepoNotFound", "Invalid username or password.");
        else if (model.FindRevision(revision) is HubRepository commit)
            await context.Response.WriteAsJsonAsync(commit.GetInfo());
        else if (!_commits.TryGetValue((name, revision), out model))
            await SendErrorAsync(context, 404, "RevisionNotFound", $"Invalid rev id: {revision}");
        else await context.Response.WriteAsJsonAsync(model.GetInfo());
    }

    private bool HasHistory(string name) => _models.GetValueOrDefault(name) is { HasHistory: true };

    private async Task ServeCommitsAsync(HttpContext context, HubRepository head, string revision)
    {
        if (await InterceptAsync(context, "commits", "")) return;
        if (head.FindRevision(revision) is not HubRepository newest)
        {
            await SendErrorAsync(context, 404, "RevisionNotFound", $"Invalid rev id: {revision}");
            return;
        }
        var page = int.Parse(context.Request.Query["p"].FirstOrDefault("0")!, CultureInfo.InvariantCulture);
        var remaining = newest.GetHistory().Skip(page * PageCommits).ToList();
        if (remaining.Count > PageCommits)
            context.Response.Headers.Link = string.Create(
                CultureInfo.InvariantCulture, $"<{Url}{context.Request.Path}?p={page + 1}>; rel=\"next\"");
        await context.Response.WriteAsJsonAsync(remaining.Take(PageCommits)
            .Select(commit => new { id = commit.Commit, title = "Upload", date = commit.Modified.UtcDateTime }));
    }

    private async Task ServeRefsAsync(HttpContext context, HubRepository head)
    {
        if (await InterceptAsync(context, "refs", "")) return;
        var branches = Branches.Append(KeyValuePair.Create("main", head))
            .Select(one => new { name = one.Key, @ref = $"refs/heads/{one.Key}", targetCommit = one.Value.Commit });
        var tags = head.GetHistory().SelectMany(commit =>
            commit.Tags.Select(name => new { name, @ref = $"refs/tags/{name}", targetCommit = commit.Commit }));
        await context.Response.WriteAsJsonAsync(new { branches, tags });
    }

    private async Task ServeTreeAsync(HttpContext context, string name, string revision)
    {
        if (await InterceptAsync(context, "tree", "")) return;
        var model = _models[name].FindRevision(revision) ?? _models[name];
        var from = int.Parse(context.Request.Query["cursor"].FirstOrDefault("0")!, CultureInfo.InvariantCulture);
        if (from + PageFiles < model.Paths.Count)
            context.Response.Headers.Link = string.Create(
                CultureInfo.InvariantCulture,
                $"<{Url}{context.Request.Path}?recursive=true&cursor={from + PageFiles}>; rel=\"next\"");
        await context.Response.WriteAsJsonAsync(model.Paths.Skip(from).Take(PageFiles).Select(model.GetEntry));
    }

    private async Task ServeFileAsync(HttpContext context, string area, string name, string revision, string[] segments)
    {
        var path = string.Join('/', segments);
        if (!_models.TryGetValue(name, out var head))
        {
            await SendErrorAsync(context, 401, "RepoNotFound", "Invalid username or password.");
            return;
        }
        var model = head.FindRevision(revision) ?? head;
        var content = model.Read(path);
        if (await InterceptAsync(context, area, path, content)) return;
        if (area == "resolve" && model.IsGated && context.Request.Headers.Authorization != $"Bearer {Token}")
        {
            await SendErrorAsync(context, 401, "GatedRepo", "Access to this model is restricted.");
            return;
        }
        if (area == "resolve")
        {
            context.Response.Headers["X-Repo-Commit"] = model.Commit;
            var escaped = string.Join('/', segments.Select(Uri.EscapeDataString));
            context.Response.StatusCode = model.IsLarge(path) ? 302 : 307;
            // A different host name, so that the client sees another server.
            context.Response.Headers.Location =
                (model.IsLarge(path) ? Url.Replace("127.0.0.1", "localhost", StringComparison.Ordinal) : "")
                + $"/signed/{name}/{escaped}?X-Amz-Expires=3600&X-Amz-Signature={CountRequests("resolve")}"
                + (head.HasHistory ? $"&commit={model.Commit}" : "");
            return;
        }
        var request = new HubRequest(context, area, path, 0, content);
        request.SetSuccessHeaders();
        await context.Response.Body.WriteAsync(content.AsMemory(request.First, request.Last - request.First + 1));
    }

    private async Task ServeGitAsync(HttpContext context, string name, params string[] options)
    {
        if (await InterceptAsync(context, "git", "")) return;
        var model = _models[name];
        if (!model.ServesGit)
        {
            await SendErrorAsync(context, 404, "", "no such page");
            return;
        }
        if (model.IsGated && context.Request.Headers.Authorization != $"Bearer {Token}")
        {
            await SendErrorAsync(context, 401, "GatedRepo", "Access to this model is restricted.");
            return;
        }
        using var requestBody = new MemoryStream();
        await context.Request.Body.CopyToAsync(requestBody);
        var responseBody = await Task.Run(() => HubGit.Run(
            [
                "-c", "uploadpack.allowFilter=true", "upload-pack", "--stateless-rpc", .. options,
                HubGit.GetRepositoryPath(model.Folder),
            ],
            requestBody.ToArray(), context.Request.Headers["Git-Protocol"].ToString()));
        context.Response.ContentType = options.Length > 0
            ? "application/x-git-upload-pack-advertisement" : "application/x-git-upload-pack-result";
        await context.Response.Body.WriteAsync(responseBody);
    }

    private static Task SendErrorAsync(HttpContext context, int status, string code, string message)
    {
        context.Response.StatusCode = status;
        if (code.Length > 0) context.Response.Headers["X-Error-Code"] = code;
        context.Response.Headers["X-Error-Message"] = message;
        return context.Response.WriteAsJsonAsync(new { error = message });
    }
}
