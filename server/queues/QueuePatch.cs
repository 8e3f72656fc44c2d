using System.Collections;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using Sched.Engine;
using Sched.Server.Jobs;
using Sched.V1;
using Sched.Wire.Api.Json;

namespace Sched.Server.Queues;

/// <summary>Applies a put to a queue's settings, field by field. What the put omits stays as it is.</summary>
internal static class QueuePatch
{
    /// <summary>The settings that a put can reset. The ordering changes only when it is set.</summary>
    private static readonly string[] Settings =
        ["retry", "run_timeout", "limits", "retention", "aging", "max_handler_pause"];

    private static readonly string[] Groups = ["retry", "limits", "retention"];

    /// <summary>The names of the settings in <see cref="PutQueueRequest.Reset"/>.</summary>
    public static IReadOnlyList<string> ResettablePaths { get; } =
    [
        .. Settings,
        .. from name in Groups
           from field in FindField(name).MessageType.Fields.InDeclarationOrder()
           select $"{name}.{field.Name}",
    ];

    /// <summary>Returns a request with all the settings that the queue must have.</summary>
    /// <param name="put">A valid request.</param>
    /// <param name="queue">The queue; null if it does not exist.</param>
    public static PutQueueRequest Apply(PutQueueRequest put, QueueView? queue)
    {
        var whole = queue is { } known ? ReadSettings(in known) : new PutQueueRequest();

        // A group that is empty only because it resets one of its fields keeps the others.
        var emptyGroups = Groups.Where(name => FindField(name).Accessor.GetValue(put) is IMessage group
            && group.CalculateSize() == 0
            && !put.Reset.Any(path => path.StartsWith($"{name}.", StringComparison.Ordinal)));
        var resetsAll = put.ResetDeclaredLimits || put.Reset.Contains("*");
        foreach (var path in resetsAll ? Settings : put.Reset.Intersect(ResettablePaths).Concat(emptyGroups))
        {
            var names = path.Split('.');
            var owner = names.Length == 1 ? whole : (IMessage?)FindField(names[0]).Accessor.GetValue(whole);
            owner?.Descriptor.FindFieldByName(names[^1]).Accessor.Clear(owner);
        }

        // Delays and a backoff exclude each other.
        if (whole.Retry is { } retry && put.Retry is { Delays.Count: > 0 })
        {
            (retry.Backoff, retry.BackoffMax) = (null, null);
        }

        if (put.Retry is { Delays.Count: > 0 } or { Backoff: not null } or { BackoffMax: not null })
        {
            whole.Retry?.Delays.Clear();
        }

        foreach (var field in PutQueueRequest.Descriptor.Fields.InDeclarationOrder())
        {
            if (Groups.Contains(field.Name) && field.Accessor.GetValue(put) is IMessage group)
            {
                foreach (var inner in field.MessageType.Fields.InDeclarationOrder())
                {
                    CopyIfSet(inner, group, JsonField.GetOrAdd(whole, field));
                }
            }
            else
            {
                CopyIfSet(field, put, whole);
            }
        }

        return whole;
    }

    /// <summary>Whether a field has a value other than its default.</summary>
    public static bool IsSet(FieldDescriptor field, IMessage owner) => field.Accessor.GetValue(owner) switch
    {
        IList list => list.Count > 0,
        null or 0 or "" or false or Ordering.Unspecified => false,
        _ => true,
    };

    private static FieldDescriptor FindField(string name) => PutQueueRequest.Descriptor.FindFieldByName(name);

    private static void CopyIfSet(FieldDescriptor field, IMessage from, IMessage into)
    {
        if (field.Accessor.GetValue(from) is IList items)
        {
            foreach (var item in items)
            {
                ((IList)field.Accessor.GetValue(into)).Add(item);
            }
        }
        else if (IsSet(field, from))
        {
            field.Accessor.SetValue(into, field.Accessor.GetValue(from));
        }
    }

    // The limits that an application has declared are left out, because a put takes over the limits that it contains.
    private static PutQueueRequest ReadSettings(in QueueView queue) => new()
    {
        Retry = PolicyMapper.ToRetryMessage(queue.DefaultPolicy),
        RunTimeout = PolicyMapper.ToRunTimeoutDuration(queue.DefaultPolicy.RunTimeoutMs),
        Limits = PolicyMapper.ToMessage(queue.Limits.Except(queue.DeclaredLimits)),
        Retention = new V1.RetentionPolicy
        {
            Succeeded = ToDuration(queue.Retention.SucceededHours * Engine.RetentionPolicy.HourMs),
            Failed = ToDuration(queue.Retention.FailedHours * Engine.RetentionPolicy.HourMs),
        },
        Aging = ToDuration(queue.PriorityAgingMs),
        Ordering = PolicyMapper.ToMessage(queue.Ordering),
        MaxHandlerPause = ToDuration(queue.MaxHandlerPauseMs),
    };

    private static Duration? ToDuration(long ms) => ms == 0 ? null : Times.ToDuration(ms);
}
