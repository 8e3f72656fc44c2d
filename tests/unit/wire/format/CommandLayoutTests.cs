using FsCheck.Fluent;
using FsCheck.Xunit;
using Sched.Engine;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Format;

[Properties(Arbitrary = [typeof(FormatGenerators)], MaxTest = 500)]
public sealed class CommandLayoutTests
{
    [Property]
    public void A_command_round_trips(Command command) =>
        Assert.True(StructuralComparer.Are(command, ReadBack(command)), $"{command} came back otherwise");

    [Fact]
    public void Each_engine_command_round_trips_at_every_size()
    {
        foreach (var generator in FormatGenerators.EachCommand)
        {
            foreach (var command in generator.Sample(100, 30))
            {
                Assert.True(StructuralComparer.Are(command, ReadBack(command)), $"{command} came back otherwise");
            }
        }
    }

    [Fact]
    public void Each_command_of_the_engine_has_a_tag_a_generator_and_a_sample()
    {
        var commands = typeof(Command).Assembly.GetTypes()
            .Where(type => type.IsSubclassOf(typeof(Command)) && !type.IsAbstract).ToHashSet();

        Assert.Equal(
            commands, FormatGenerators.EachCommand.Select(each => each.Sample(1).Single().GetType()).ToHashSet());
        Assert.Equal(commands, Samples.Commands.Select(sample => sample.GetType()).ToHashSet());
        Assert.Equal(commands, CommandLayouts.All.Select(layout => layout.CommandType).ToHashSet());
        Assert.Distinct(CommandLayouts.All.Select(layout => layout.Tag));
        Assert.All(CommandLayouts.All, layout => Assert.InRange<int>(layout.Tag, 1, RestrictionsLayout.TagBit - 1));
    }

    // With too low a level, the leader would propose a command that stops the nodes of an older version.
    [Fact]
    public void A_command_requires_the_first_level_whose_release_can_read_it()
    {
        const int MaxInitialTag = 44;
        const int MaxRc2Tag = 59;
        var generated = FormatGenerators.EachCommand.SelectMany(generator => generator.Sample(20, 5));

        Assert.All(Samples.Commands.Concat(Samples.ExtendedCommands).Concat(generated), command =>
        {
            var isNew = CommandLayouts.Of(command).Tag > MaxInitialTag
                || command is RequeueJobs { StartsOver: true } or StartBulkOperation { Change.Kind: > BulkKind.Move }
                || command is SubmitBlock { Jobs.HasKeyColumn: true }
                || (command is SubmitJobs submit && submit.Jobs.Any(
                    job => job.Dependencies is not null || job.Child is not null || !job.Spec.After.IsEmpty))
                || (command is AckRuns ack && ack.Items.Any(item => item.AckType >= AckType.KeyRateLimited));
            var isNewest = CommandLayouts.Of(command).Tag > MaxRc2Tag
                || command is StartBulkOperation { Change.Kind: BulkKind.Erase };
            var level = isNewest ? FeatureLevels.Version1Rc3
                : isNew ? FeatureLevels.Version1
                : FeatureLevels.Initial;
            Assert.Equal(level, command.MinFeatureLevel);
        });
    }

    [Fact]
    public void An_extended_layout_with_unset_fields_is_rejected()
    {
        var extended = CommandLayouts.Of(Samples.PutQueue with { MaxHandlerPauseMs = 1 });
        var buffer = new ByteBuffer(16);
        extended.Write(buffer, Samples.PutQueue);

        Assert.Throws<FormatException>(() =>
        {
            var input = new ByteReader(buffer.Written, "Command");
            CommandLayouts.Read(extended.Tag, ref input);
        });
    }

    [Fact]
    public void Empty_lists_and_strings_round_trip()
    {
        Command[] hollow =
        [
            new SubmitJobs("", [], []), new CancelJobs("", [], false), new OpenSession(default, "", [], 0, ""),
            new ExpireSession(0, []), new AckRuns(0, default, 0, default, []), new ReleaseRuns(0, []),
        ];
        Assert.All(hollow, command => Assert.True(StructuralComparer.Are(command, ReadBack(command))));
    }

    [Fact]
    public void Read_values_are_slices_of_the_input()
    {
        var bytes = ProposedEntry.Of(Samples.SubmitJobs).Write();
        var submit = Assert.IsType<SubmitJobs>(EntryReader.Read(bytes).Commands[0]);

        Assert.True(bytes.AsSpan().Overlaps(submit.Jobs[0].Id.Span));
        Assert.True(bytes.AsSpan().Overlaps(submit.Jobs[0].Spec.Body.Span));
        Assert.True(bytes.AsSpan().Overlaps(submit.Jobs[1].Spec.Key.Span));
    }

    [Fact]
    public void A_block_that_no_node_could_read_is_not_written()
    {
        var (good, buffer) = (Samples.SubmitBlock.Jobs, new ByteBuffer(16));
        JobBlock[] wrong =
        [
            new JobBlock
            {
                UuidHighBits = good.UuidHighBits,
                FirstUuidLowBits = good.FirstUuidLowBits | 0x3FF,
                DueMs = 0,
                SharedSpec = good.SharedSpec,
                ContentHashes = good.ContentHashes,
                Lengths = good.Lengths,
                BodySuffixes = good.BodySuffixes,
            },
            new JobBlock
            {
                UuidHighBits = good.UuidHighBits,
                FirstUuidLowBits = good.FirstUuidLowBits,
                DueMs = 0,
                SharedSpec = good.SharedSpec,
                ContentHashes = good.ContentHashes,
                Lengths = good.Lengths,
                BodySuffixes = default,
            },
        ];

        Assert.All(wrong, jobs => Assert.Throws<ArgumentException>(
            () => SubmitBlockLayout.Write(buffer, new SubmitBlock("", "", jobs))));
    }

    private static Command ReadBack(Command command) => EntryReader.Read(ProposedEntry.Of(command).Write()).Commands[0];
}
