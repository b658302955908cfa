using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace WeightSwarm.Tests.Cli;

/// <summary>A fake control service on a state folder's socket, with helpers that run the CLI against it.</summary>
internal sealed class FakeDaemon : IAsyncDisposable
{
    private readonly WebApplication _host;

    private FakeDaemon(WebApplication host, FakeControl control, string stateFolder) =>
        (_host, Control, StateFolder) = (host, control, stateFolder);

    public FakeControl Control { get; }

    public string StateFolder { get; }

    public static async Task<FakeDaemon> StartAsync()
    {
        var folder = Directory.CreateTempSubdirectory("weightswarm-cli-").FullName;
        var control = new FakeControl();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddGrpc();
        builder.Services.AddSingleton(control);
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.ListenUnixSocket(
            Path.Combine(folder, "control.sock"), listen => listen.Protocols = HttpProtocols.Http2));
        var host = builder.Build();
        host.MapGrpcService<FakeControl>();
        await host.StartAsync();
        return new FakeDaemon(host, control, folder);
    }

    /// <summary>Runs a command against a new daemon that returns these replies.</summary>
    public static async Task<CliResult> Run(IEnumerable<IMessage> replies, params string[] args)
    {
        await using var daemon = await StartAsync();
        daemon.ReplyWith([.. replies]);
        return await daemon.RunAsync(args);
    }

    /// <summary>Runs a command against a new daemon that returns this reply.</summary>
    public static Task<CliResult> Run(IMessage reply, params string[] args) => Run([reply], args);

    public void ReplyWith(params IMessage[] replies) => Control.Replies = _ => replies.ToAsyncEnumerable();

    /// <summary>Makes every call fail with the given gRPC status and trailers.</summary>
    public void Fail(StatusCode status, string message, params (string Key, string Value)[] trailers)
    {
        var metadata = new Metadata();
        foreach (var (key, value) in trailers) metadata.Add(key, value);
        Control.Replies = _ => throw new RpcException(new Status(status, message), metadata);
    }

    public Task<CliResult> RunAsync(params string[] args) => RunAsync(new CliRun(), args);

    public Task<CliResult> RunAsync(CliRun run, string[] args, CancellationToken cancellation = default)
    {
        // Unlike --state, the variable does not appear in the commands that the output suggests.
        run.Variables["WEIGHTSWARM_STATE"] = StateFolder;
        return run.RunAsync(args, cancellation);
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        Directory.Delete(StateFolder, recursive: true);
    }
}
