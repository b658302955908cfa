using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary>
/// Output of <c>health</c>. The default reply is a safe model with a dependency that the network does not have.
/// </summary>
public class HealthTests
{
    private static readonly HealthReply _reply = new()
    {
        Models = { CreateHealth(
            new NeededInfo { Model = "org/base", Parts = { "base-model", "tokenizer" }, State = "none" }) },
        Basis = "signed statements",
    };

    [Fact]
    public async Task Health_PrintsCopiesAndACountForEveryRisk() => AssertJson.Equal($$"""
        {
          "schema": "weightswarm.health/1",
          "models": [
            {
              "name": "org/model",
              "revision": "r1",
              "info_hash_v2": "{{Samples.HashV2}}",
              "bytes": 3000000000,
              "slices": 3,
              "slices_below_target": 1,
              "target_copies": 3,
              "copies": {
                "counted": 3,
                "verified": 1,
                "claimed": 2,
                "online": 2,
                "fetching": 1
              },
              "risk": "safe",
              "incomplete": false,
              "missing": [],
              "extent": null,
              "needed": [
                {
                  "name": "org/base",
                  "parts": [
                    "base-model",
                    "tokenizer"
                  ],
                  "state": "none"
                }
              ],
              "wanted_by_nobody": null,
              "loss_within_a_year": null,
              "spare_node": false,
              "next_copy": null,
              "origin": null
            }
          ],
          "summary": {
            "safe": 1,
            "thin": 0,
            "endangered": 0,
            "critical": 0,
            "lost": 0
          },
          "basis": "signed statements"
        }

        """, (await FakeDaemon.Run(_reply, "health", "--json")).Out);

    [Fact]
    public async Task Health_MissingDependency_IsReportedAndSucceeds()
    {
        var result = await FakeDaemon.Run(_reply, "health");
        Assert.Equal((0, ""), (result.Code, result.Error));
        Assert.StartsWith("The model is safe.\n", result.Out);
        Assert.Contains(
            "org/model: cannot run without org/base (base model, tokenizer): not in the network. Add it: " +
            "'weightswarm add org/base'\n", result.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("safe")]
    [InlineData("critical")]
    [InlineData("fetching")]
    [InlineData("proposed")]
    [InlineData("a word of a later version")]
    public async Task Health_AvailableDependency_IsNotMentioned(string state)
    {
        var health = CreateHealth(new NeededInfo { Model = "org/base", Parts = { "vae" }, State = state });
        var result = await FakeDaemon.Run(new HealthReply { Models = { health } }, "health");
        Assert.DoesNotContain("org/base", result.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Health_HighLossEstimate_GetsARemark_ButTextAndJsonAgree()
    {
        var health = Samples.Health("org/model", "safe", 3);
        health.LossWithinAYear = 0.75;
        var result = await FakeDaemon.Run(new HealthReply { Models = { health } }, "health");
        Assert.Equal((0, ""), (result.Code, result.Error));
        Assert.StartsWith("The model meets its target.\n", result.Out);
        Assert.Matches("safe +if 3 nodes leave ", result.Out);
        Assert.Contains(
            "\norg/model: one more node could replace a lost copy: invite one with `weightswarm invite`\n",
            result.Out, StringComparison.Ordinal);
        var json = await FakeDaemon.Run(new HealthReply { Models = { health } }, "health", "--json");
        Assert.Contains("\"risk\": \"safe\"", json.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Health_HighMeasuredEstimate_WithASpareNode_SuggestsRaisingThatModelsTarget()
    {
        var health = Samples.Health("org/model", "safe", 3);
        (health.LossWithinAYear, health.HasSpareNode) = (0.3, true);
        var reply = new HealthReply { Models = { health }, Lifetime = new() { Days = 360, Measured = true } };
        Assert.Contains(
            "`weightswarm network set --model org/model --copies 4`\n",
            (await FakeDaemon.Run(reply, "health")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public void OneModel_GetsAVerdictATableAndOneNextStep()
    {
        var health = Samples.HealthWithoutASpareNode("org/model", "critical", 1);
        (health.LossWithinAYear, health.Whole, health.Online) = (0.9, 0, 1);
        var reply = new HealthReply
        {
            Models = { health },
            SpaceNeededBytes = 1000,
            Lifetime = new() { Days = 180 },
            Troubles = { new TroubleInfo { Name = "no-spare-node", Text = "Alone", Remedy = "Invite" } },
        };
        using var terminal = new StringWriter();

        new ModelHealthTextReport(reply, TimeProvider.System)
            .Write(new TextOutput(terminal, TimeProvider.System, colour: false, 200));

        Assert.Matches(@"^The model is not safe.\n\nMODEL.*\n.*\n\n.*`weightswarm invite`\n$", terminal.ToString());
    }

    [Fact]
    public async Task IsolatedNode_WarnsFirst_AndUsesPastTense()
    {
        var reply = new HealthReply { Models = { Samples.Health("org/model", "safe", 3) }, CutOff = true };
        var result = await FakeDaemon.Run(reply, "health");
        Assert.Equal((0, ""), (result.Code, result.Error));
        Assert.StartsWith("This node cannot reach any other, so the following may be out of date", result.Out);
        Assert.Contains("\nThe model was safe.\n", result.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task NextCopy_ShowsExpectedTimeOrWaitReason()
    {
        var now = (ulong)DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var health = Samples.Health("org/model", "critical", 1);
        health.NextCopy = new NextCopyInfo { Bytes = 16_000_000_000, BytesDone = 4_000_000_000, ExpectedMs = now };
        Assert.Contains(
            "org/model: 1 of 3 copies, another copy is in progress, 4 GB of 16 GB, should finish around ",
            (await FakeDaemon.Run(new HealthReply { Models = { health } }, "health")).Out,
            StringComparison.Ordinal);
        health.NextCopy = new NextCopyInfo { BeginsMs = now, WaitsFor = "the other nodes have just started" };
        Assert.Matches(
            "org/model: 1 of 3 copies, another copy will start by [0-9:]+; for now, the other nodes have just started",
            (await FakeDaemon.Run(new HealthReply { Models = { health } }, "health")).Out);
    }

    [Fact]
    public async Task NextCopy_BehindOtherFetches_IsShownAsQueued()
    {
        var health = Samples.Health("org/model", "critical", 1);
        health.NextCopy = new NextCopyInfo { WaitsFor = "the other nodes are busy" };
        Assert.Contains(
            "org/model: 1 of 3 copies, another copy is queued: the other nodes are busy",
            (await FakeDaemon.Run(new HealthReply { Models = { health } }, "health")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task WholeCopies_AppearInJsonAndNotes_AndAsAColumnOnlyOnAWideTerminal()
    {
        var health = Samples.Health("org/model", "safe", 3);
        health.Whole = 1;
        var reply = new HealthReply { Models = { health } };
        using var terminal = new StringWriter();
        new ModelHealthTextReport(reply, TimeProvider.System)
            .Write(new TextOutput(terminal, TimeProvider.System, colour: false, 100) { IsWide = true });
        var piped = (await FakeDaemon.Run(reply, "health")).Out;

        Assert.Matches(@"COPIES +WHOLE +RISK .*\norg/model +3 of 3 +1 +safe ", terminal.ToString());
        Assert.Matches("COPIES +RISK", piped);
        Assert.Contains("org/model: 1 of 3 copies is complete", piped, StringComparison.Ordinal);
        Assert.Contains(
            "\"whole\": 1", (await FakeDaemon.Run(reply, "health", "--json")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Models_WithTheSameShortfall_ShareALine()
    {
        var models = Enumerable.Range(1, 5).Select(n => Samples.HealthWithoutASpareNode($"org/m{n}", "thin", 2));
        var text = (await FakeDaemon.Run(new HealthReply { Models = { models } }, "health")).Out;
        Assert.StartsWith("5 of 5 models are not safe.\n", text);
        Assert.Contains("org/m1, org/m2 and 3 more: 2 of 3 copies: no node can", text, StringComparison.Ordinal);
    }

    private static ModelHealth CreateHealth(NeededInfo needed)
    {
        var health = Samples.Health("org/model", "safe", 3);
        health.Needed.Add(needed);
        return health;
    }
}
