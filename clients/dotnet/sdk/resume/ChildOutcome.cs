using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Sched.Sdk;

/// <summary>How a child had ended when its group finished.</summary>
public class ChildOutcome
{
    private readonly AwaitedTarget _target;

    internal ChildOutcome(ChildGroupCall group, int index, AwaitedTarget target) =>
        (Group, Index, _target) = (group, index, target);

    private protected ChildOutcome(ChildOutcome other)
        : this(other.Group, other.Index, other._target)
    {
    }

    /// <summary>The child's job ID.</summary>
    public string Id => _target.JobId;

    /// <summary>The child's position in its group, from 0.</summary>
    public int Index { get; }

    /// <summary>The child's status. It is never <see cref="TargetStatus.Pending"/>.</summary>
    public TargetStatus Status => _target.Status;

    /// <summary>True if the child has succeeded.</summary>
    public bool IsSuccess => Status == TargetStatus.Succeeded;

    /// <summary>The first 200 bytes of the child's last error; empty if it has succeeded.</summary>
    public string Error => _target.Error;

    internal ChildGroupCall Group { get; }

    private string Subject => $"child {Index} ('{Id}') of group '{Group.Name}'";

    /// <summary>Returns the child's result as it was acked; empty if it has none.</summary>
    /// <exception cref="ChildFailedException">The child has not succeeded.</exception>
    /// <exception cref="InvalidOperationException">The result was truncated. The job fails permanently.</exception>
    public ReadOnlyMemory<byte> GetResultBytes() =>
        !IsSuccess ? throw new ChildFailedException(Group)
        : !_target.IsResultTruncated ? _target.Result
        : throw Group.Job.Fail(
            $"The result of {Subject} exceeded {JobResult.MaxResultBytes} bytes and was truncated. Store large "
            + $"results elsewhere and return a reference. Then {Group.Job.StartOverHint}.");

    internal T ReadResult<T>(JsonTypeInfo type)
    {
        try
        {
            return Group.Job.Read<T>(SavedSteps.Parse(GetResultBytes().Span), type, $"the result of {Subject}");
        }
        catch (JsonException error)
        {
            // No other build could read it either.
            throw Group.Job.Fail(
                $"The result of {Subject} is empty or not JSON. Return a {typeof(T).Name} from its handler, or call "
                + "RunChildrenAsync without a result type.",
                error);
        }
    }
}

/// <summary>How a child with a result had ended when its group finished.</summary>
/// <typeparam name="TResult">The child's result type.</typeparam>
public sealed class ChildOutcome<TResult> : ChildOutcome
{
    private readonly TResult? _result;

    internal ChildOutcome(ChildOutcome outcome, JsonTypeInfo type)
        : base(outcome) => _result = IsSuccess ? ReadResult<TResult>(type) : default;

    /// <summary>The child's result. Check <see cref="ChildOutcome.IsSuccess"/> first.</summary>
    /// <exception cref="ChildFailedException">The child has not succeeded.</exception>
#pragma warning disable CA1065 // Like Task.Result, it throws the failure that left it without a value.
    public TResult Result => IsSuccess ? _result! : throw new ChildFailedException(Group);
#pragma warning restore CA1065
}
