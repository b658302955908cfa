using Google.Protobuf;
using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli;

/// <summary>Command output fits the terminal, however long the names in it are.</summary>
public sealed class NarrowTerminalTests
{
    private static readonly Dictionary<string, Func<IMessage>> _verbs = new()
    {
        ["ls"] = FilledMessage.Of<ListReply>,
        ["show m"] = FilledMessage.Of<ShowReply>,
        ["show m --proof"] = FilledMessage.Of<ShowReply>,
        ["health"] = FilledMessage.Of<HealthReply>,
        ["status"] = FilledMessage.Of<StatusReply>,
        ["doctor"] = FilledMessage.Of<StatusReply>,
        ["donate"] = FilledMessage.Of<DonationsReply>,
        ["donations"] = FilledMessage.Of<DonationsReply>,
        ["drain show"] = FilledMessage.Of<DrainReply>,
        ["unshare m"] = FilledMessage.Of<UnshareReply>,
        ["peers"] = FilledMessage.Of<PeersReply>,
        ["plan"] = FilledMessage.Of<PlanReply>,
        ["plan --what-if copies=4"] = FilledMessage.Of<WhatIfReply>,
        ["why m"] = FilledMessage.Of<WhyReply>,
        ["jobs"] = FilledMessage.Of<JobsReply>,
        ["add /m --name a/b"] = FilledMessage.Of<AddEvent>,
        ["proposals"] = FilledMessage.Of<ProposalsReply>,
        ["withdraw m"] = FilledMessage.Of<WithdrawReply>,
        ["network"] = FilledMessage.Of<NetworkReply>,
        ["network curator list"] = FilledMessage.Of<CuratorsReply>,
        ["declined"] = FilledMessage.Of<DeclinedReply>,
        ["accept 12"] = FilledMessage.Of<DeclinedReply>,
        ["restore m /d"] = FilledMessage.Of<RestoreEvent>,
        ["restore m /d --verify"] = FilledMessage.Of<RestoreEvent>,
        ["restore m --drill"] = FilledMessage.Of<RestoreEvent>,
        ["verify"] = FilledMessage.Of<VerifyEvent>,
        ["limits"] = FilledMessage.Of<LimitsReply>,
        ["notify"] = FilledMessage.Of<ReceiversReply>,
        ["labels"] = FilledMessage.Of<LabelsReply>,
        ["pause"] = FilledMessage.Of<PauseReply>,
        ["config"] = FilledMessage.Of<SettingsReply>,
    };

    public static TheoryData<string, int> Screens
    {
        get
        {
            var screens = new TheoryData<string, int>();
            foreach (var verb in _verbs.Keys)
                foreach (var width in new[] { 40, 80 })
                    screens.Add(verb, width);
            return screens;
        }
    }

    [Theory]
    [MemberData(nameof(Screens))]
    public async Task NoLine_IsLongerThanTheTerminalIsWide(string verb, int width)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Answer(_verbs[verb]());
        var run = new CliRun { IsTerminal = true, Width = width, Variables = { ["NO_COLOR"] = "1" } };
        var result = await daemon.RunAsync(run, verb.Split(' '));
        Assert.True(result.Out.Length > 0, $"exit {result.Code}: {result.Error}");
        foreach (var line in result.Out.Split('\n'))
            Assert.True(TextWrapper.GetWidth(line) <= width,
                $"{TextWrapper.GetWidth(line)} columns: {line}\nin:\n{result.Out}");
    }
}
