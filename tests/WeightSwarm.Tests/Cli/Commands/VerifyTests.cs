using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary>The <c>verify</c> command, and the last read time in <c>show</c> and <c>status</c>.</summary>
public class VerifyTests
{
    [Fact]
    public async Task Verify_PrintsEveryBadPiece_AndExits6()
    {
        var result = await FakeDaemon.Run(CreateResult(CreateBadPiece()), "verify", "--json");
        Assert.Equal((6, ""), (result.Code, result.Error));
        AssertJson.Equal($$"""
            {
              "schema": "weightswarm.verify/1",
              "models": [
                {
                  "name": "org/model",
                  "revision": "r1",
                  "info_hash_v2": "{{Samples.HashV2}}",
                  "folder": "/srv/weights/models/m/n",
                  "slices": 2,
                  "slices_doubted": 0,
                  "bytes": 2000000000,
                  "bad": [
                    {
                      "path": "a b",
                      "slice": 1,
                      "piece": 1500,
                      "bytes": 1048576,
                      "fault": "wrong",
                      "detail": "/srv/weights/models/m/n/a b has other bytes (piece 1500, at byte 5)",
                      "mending": true
                    }
                  ]
                }
              ],
              "summary": {
                "models": 1,
                "bytes": 2000000000,
                "bad_pieces": 1,
                "bad_bytes": 1048576
              },
              "elapsed_ms": 12
            }

            """, result.Out);
    }

    [Fact]
    public async Task Verify_IntactModels_Succeeds()
    {
        var result = await FakeDaemon.Run(CreateResult(), "verify", "org/model");
        Assert.Equal((0, ""), (result.Code, result.Error));
        Assert.Equal("org/model@r1: 2 parts, 2 GB read, no errors\n", result.Out);
    }

    [Fact]
    public async Task Verify_DamagedModel_ReportsRepairStatus()
    {
        var result = await FakeDaemon.Run(CreateResult(CreateBadPiece()), "verify");
        Assert.Equal((6, ""), (result.Code, result.Error));
        Assert.Equal("""
            org/model@r1: 2 parts, 2 GB read, 1 bad piece in /srv/weights/models/m/n
              wrong       part 1: /srv/weights/models/m/n/a b has other bytes (piece 1500, at byte 5)
              damaged parts are not shared until they have been downloaded again

            """, result.Out);
        var bad = CreateBadPiece();
        bad.Mending = false;
        Assert.Contains(
            "are not repaired: see `weightswarm status`", (await FakeDaemon.Run(CreateResult(bad), "verify")).Out,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Verify_WhileASliceIsBeingRepaired_Exits6()
    {
        var reply = CreateResult();
        reply.Result.Models[0].SlicesDoubted = 1;
        var result = await FakeDaemon.Run(reply, "verify");
        Assert.Equal((6, ""), (result.Code, result.Error));
        Assert.Equal("""
            org/model@r1: 1 part flagged earlier as possibly damaged, being re-verified and repaired
            org/model@r1: 2 parts, 2 GB read, no errors

            """, result.Out);
    }

    [Fact]
    public async Task Verify_WithoutData_ReportsNothingToVerify()
    {
        var result = await FakeDaemon.Run(new VerifyEvent { Result = new VerifyResult() }, "verify");
        Assert.Equal(0, result.Code);
        Assert.Equal("Nothing to verify: this node stores no data yet.\n", result.Out);
    }

    [Theory]
    [InlineData("", "verify")]
    [InlineData("org/model", "verify", "org/model")]
    public async Task Verify_RequestsOneModelOrAll(string model, params string[] args)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.ReplyWith(CreateResult());
        Assert.Equal(0, (await daemon.RunAsync(args)).Code);
        Assert.Equal(new VerifyRequest { Model = model }, Assert.Single(daemon.Control.Requests));
    }

    [Fact]
    public async Task Status_ListsTheOldestReadFirst()
    {
        var newer = Samples.Read();
        (newer.Name, newer.SlicesDoubted) = ("org/newer", 0);
        newer.ReadMs = (ulong)(DateTimeOffset.UtcNow - TimeSpan.FromDays(3.5)).ToUnixTimeMilliseconds();
        var reply = new StatusReply { NodeId = Samples.NodeA, Ports = new Ports(), Reads = { newer, Samples.Read() } };
        Assert.Matches(
            @"\nLast read:   org/model@r1: \d+ days ago; 1 part possibly damaged, being re-verified and repaired\n" +
            @"Last read:   org/newer@r1: 3 days ago\n", (await FakeDaemon.Run(reply, "status", "--wide")).Out);
    }

    [Fact]
    public async Task Show_HeldModel_PrintsLastReadTime()
    {
        var reply = new ShowReply { Model = Samples.Model(), Read = Samples.Read() };
        Assert.Matches(@"\nLast read:   \d+ days ago; 1 part", (await FakeDaemon.Run(reply, "show", "m")).Out);
        reply.Read = null;
        Assert.DoesNotContain("Last read", (await FakeDaemon.Run(reply, "show", "m")).Out, StringComparison.Ordinal);
        Assert.Contains(
            "\"last_read_at\": null", (await FakeDaemon.Run(reply, "show", "m", "--json")).Out,
            StringComparison.Ordinal);
    }

    private static VerifyEvent CreateResult(params BadPieceInfo[] bad) => new()
    {
        Result = new VerifyResult
        {
            Models =
            {
                new VerifiedModel
                {
                    Model = Samples.Model(),
                    Folder = "/srv/weights/models/m/n",
                    Slices = 2,
                    Bytes = 2_000_000_000,
                    Bad = { bad },
                },
            },
            Milliseconds = 12,
        },
    };

    private static BadPieceInfo CreateBadPiece() => new()
    {
        Path = "a b",
        Slice = 1,
        Piece = 1500,
        Bytes = 1 << 20,
        Fault = "wrong",
        Detail = "/srv/weights/models/m/n/a b has other bytes (piece 1500, at byte 5)",
        Mending = true,
    };
}
