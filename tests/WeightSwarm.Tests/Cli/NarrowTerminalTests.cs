using Google.Protobuf;
using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli;

/// <summary>Command output fits the terminal, however long the names in it are.</summary>
public sealed class NarrowTerminalTests
{
    private static readonly Dictionary<string, Func<IMessage>> _replies = new()
    {
        ["ls"] = FilledMessage.Create<ListReply>,
        ["show m"] = FilledMessage.Create<ShowReply>,
        ["show m --proof"] = FilledMessage.Create<ShowReply>,
        ["health"] = FilledMessage.Create<HealthReply>,
        ["status"] = FilledMessage.Create<StatusReply>,
        ["doctor"] = FilledMessage.Create<StatusReply>,
        ["donate"] = FilledMessage.Create<DonationsReply>,
        ["donations"] = FilledMessage.Create<DonationsReply>,
        ["drain show"] = FilledMessage.Create<DrainReply>,
        ["unshare m --yes"] = FilledMessage.Create<UnshareReply>,
        ["peers"] = FilledMessage.Create<PeersReply>,
        ["plan"] = FilledMessage.Create<PlanReply>,
        ["plan --what-if copies=4"] = FilledMessage.Create<WhatIfReply>,
        ["why m"] = FilledMessage.Create<WhyReply>,
        ["jobs"] = FilledMessage.Create<JobsReply>,
        ["history"] = FilledMessage.Create<HistoryReply>,
        ["add /m --name a/b"] = FilledMessage.Create<AddEvent>,
        ["proposals"] = FilledMessage.Create<ProposalsReply>,
        ["withdraw m"] = FilledMessage.Create<WithdrawReply>,
        ["network"] = FilledMessage.Create<NetworkReply>,
        ["network curator list"] = FilledMessage.Create<CuratorsReply>,
        ["declined"] = FilledMessage.Create<DeclinedReply>,
        ["accept 12"] = FilledMessage.Create<DeclinedReply>,
        ["restore m /d"] = FilledMessage.Create<RestoreEvent>,
        ["restore m /d --verify"] = FilledMessage.Create<RestoreEvent>,
        ["restore m --drill"] = FilledMessage.Create<RestoreEvent>,
        ["verify"] = FilledMessage.Create<VerifyEvent>,
        ["limits"] = FilledMessage.Create<LimitsReply>,
        ["notify"] = FilledMessage.Create<ReceiversReply>,
        ["labels"] = FilledMessage.Create<LabelsReply>,
        ["pause"] = FilledMessage.Create<PauseReply>,
        ["config"] = FilledMessage.Create<SettingsReply>,
    };

    public static TheoryData<string, int> Screens
    {
        get
        {
            var screens = new TheoryData<string, int>();
            foreach (var command in _replies.Keys)
                foreach (var width in new[] { 40, 80 })
                    screens.Add(command, width);
            return screens;
        }
    }

    [Theory]
    [MemberData(nameof(Screens))]
    public async Task Output_FitsTheTerminalWidth(string command, int width)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.ReplyWith(_replies[command]());
        var run = new CliRun { IsTerminal = true, Width = width, Variables = { ["NO_COLOR"] = "1" } };
        var result = await daemon.RunAsync(run, command.Split(' '));
        Assert.True(result.Out.Length > 0, $"exit {result.Code}: {result.Error}");
        foreach (var line in result.Out.Split('\n').Where(line => !IsOneCommand(line.Trim())))
            Assert.True(TextWrapper.GetWidth(line) <= width,
                $"{TextWrapper.GetWidth(line)} columns: {line}\nin:\n{result.Out}");
    }

    /// <summary>A command that is too long gets a line of its own, so that it can be copied.</summary>
    private static bool IsOneCommand(string line) => line.Contains("weightswarm ", StringComparison.Ordinal)
        && TextWrapper.GetMinWidth(line) == TextWrapper.GetWidth(line);
}
