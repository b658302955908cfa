using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Import.Hubs;

/// <summary>A test hub with one model, which refuses one area of requests, and the clients that ask it.</summary>
public sealed class RefusingHub : IAsyncLifetime
{
    /// <summary>A file on the storage server, and one to which the hub redirects on its own server.</summary>
    internal const string Large = "model.bin", Small = "config.json";

    internal const string Model = "org/m", Token = "s3cr3t+token";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weightswarm-hub-");

    internal Clock Clock { get; } = new(TimeProvider.System);

    internal DaemonOptions Options { get; } = new() { StateFolder = "/" };

    internal HubUnderTest Server { get; private set; } = null!;

    internal HubRepository Repository { get; private set; } = null!;

    internal HubServerUrl Url => new(new Uri(Server.Url));

    internal OriginUrl Origin => OriginUrl.Parse(Url.GetFilesUrl(Model, Repository.Commit), out _)!;

    public async ValueTask InitializeAsync()
    {
        var files = _folder.CreateSubdirectory("files").FullName;
        await File.WriteAllBytesAsync(Path.Combine(files, Large), new byte[20_000]);
        await File.WriteAllTextAsync(Path.Combine(files, Small), "{}");
        Repository = new HubRepository(Model, files);
        Server = await HubUnderTest.StartAsync(Repository);
    }

    public async ValueTask DisposeAsync()
    {
        await Server.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    /// <summary>Fails every request to one <see cref="HubRequest.Area"/>, and serves the others.</summary>
    internal void Refuse(string area, int status, params (string Name, string Value)[] headers) =>
        Server.Misbehave = request =>
        {
            if (request.Area != area) return Task.FromResult(false);
            request.Response.StatusCode = status;
            foreach (var (name, value) in headers) request.Response.Headers[name] = value;
            return Task.FromResult(true);
        };

    /// <summary>Creates a client that has the token, and makes one attempt.</summary>
    internal HubClient CreateClient() =>
        new(new HubModelReference(Url, Model, ""), Token, Options, () => TimingProfile.Real, Clock) { MaxAttempts = 1 };

    /// <summary>Requests a file as a download does, and returns the error, which must occur.</summary>
    internal async Task<OriginError> DownloadAsync(string path, bool isHub = true)
    {
        using var http = HubClient.CreateHttpClient(Url, Options);
        var files = new OriginFileUrls(Origin, _ => (path, Repository.Read(path).Length), Token);
        var (response, error) = await new HttpRangeDownloader(http, Clock) { IsHub = isHub }
            .OpenAsync(files, file: 0, new ByteRange(0, 0), TimingProfile.Real, CancellationToken.None);
        using (response) Assert.NotNull(error);
        return error;
    }
}
