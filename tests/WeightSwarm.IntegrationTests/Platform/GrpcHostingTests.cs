using System.Diagnostics;
using System.Text.Json;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Platform;

/// <summary>The daemon's gRPC server options, as Python's grpcio sees them over a Unix socket.</summary>
public sealed class GrpcHostingTests : IDisposable
{
    // Must match LIMIT in probe_client.py.
    private const int MaxRequestBytes = 100_000;
    private const string Secret = "the secret of the server";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("probe");

    [Theory]
    [InlineData("unary", "OK")]
    [InlineData("crash", "UNKNOWN")]
    [InlineData("request_over_limit", "RESOURCE_EXHAUSTED")]
    [InlineData("compressed", "UNIMPLEMENTED")]
    public async Task Call_ReturnsStatus_WithoutExceptionDetails(string check, string status)
    {
        var socket = Path.Combine(_folder.FullName, "s");
        await using var host = await GrpcTestHost.StartAsync(
            app => app.MapGrpcService(Probe.BindService(new ProbeService())),
            kestrel => kestrel.ListenUnixSocket(socket, listen => listen.Protocols = HttpProtocols.Http2),
            MaxRequestBytes);

        var output = await RunClientAsync($"unix:{socket}", check);

        using var result = JsonDocument.Parse(output);
        Assert.Equal(status, result.RootElement.GetProperty("code").GetString());
        Assert.DoesNotContain(Secret, output, StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private async Task<string> RunClientAsync(string target, string check)
    {
        var script = Path.Combine(AppContext.BaseDirectory, "Platform", "probe_client.py");
        using var process = Prerequisites.Start(
            new ProcessStartInfo("/usr/bin/python3", ["-B", script, _folder.FullName, target, check])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            });
        var errors = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, $"probe_client.py {check} failed: {await errors}");
        return output;
    }

    private sealed class ProbeService : Probe.ProbeBase
    {
        public override Task<ProbeReply> Unary(ProbeRequest request, ServerCallContext context) =>
            request.Act == "crash"
                ? throw new InvalidOperationException(Secret)
                : Task.FromResult(new ProbeReply { Text = request.Text });
    }
}
