using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace Sched.Hosting;

/// <summary>
/// Rejects a <c>[Job]</c>, <c>[Cron]</c> or <c>[FixedDelay]</c> that would have no effect. These runtime checks cover
/// what the source generator cannot see: hand-written catalogs, and services that another assembly allows or
/// implements.
/// </summary>
internal static class UnreadAttributes
{
    private const string ScheduleFix = "Put it on a class that implements IJob.";
    private const string Trimmed = "The source generator checks the methods whose metadata is trimmed.";

    /// <summary>
    /// Throws if a message type or its base classes have an attribute that would be ignored. Also used for handlers
    /// that take no message.
    /// </summary>
    public static void CheckMessage(Type message)
    {
        if (!message.IsAssignableTo(typeof(IJob)))
        {
            RejectSchedule([message], ScheduleFix);
        }

        var parents = WithBaseClasses(message).Skip(1).ToArray();
        var fix = $"It is not inherited. Put it on {message}.";
        RejectSchedule([.. parents.Where(static each => each.IsAbstract)], fix);
        if (!message.IsDefined(typeof(JobAttribute)))
        {
            Reject<JobAttribute>(parents, fix);
        }
    }

    /// <summary>
    /// Rejects attributes that would be ignored on a handler, because its job options are read from
    /// <paramref name="message"/>.
    /// </summary>
    public static void CheckHandler(Type handler, Type message)
    {
        var (classes, fix) = (WithBaseClasses(handler).ToArray(), $"Put it on {message}.");
        Reject<JobAttribute>(
            classes.SelectMany(MethodsOf).Where(static each => NameOf(each) == nameof(IJob.RunAsync)), fix);
        if (handler != message && !handler.IsAssignableTo(typeof(IJob)))
        {
            Reject<JobAttribute>(classes, fix);
            RejectSchedule(classes, ScheduleFix);
        }
    }

    /// <summary>
    /// Rejects attributes that would be ignored on a service or its implementation. Only <c>[Job]</c> on a method that
    /// is called as a job has any effect.
    /// </summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimmed)]
    public static void CheckService(Type service, IEnumerable<MethodInfo> called)
    {
        var classes = WithBaseClasses(service).ToArray();
        if (!service.IsAssignableTo(typeof(IJob)))
        {
            Reject<JobAttribute>(
                classes, "Put it on each method that jobs call, in the type that AllowMethodCalls names.");
            RejectSchedule(classes, ScheduleFix);
        }

        var annotated = classes.Concat(service.GetInterfaces()).SelectMany(MethodsOf)
            .Where(static each => each.IsDefined(typeof(JobAttribute), inherit: false)).ToArray();
        foreach (var method in called)
        {
            Reject<JobAttribute>(
                annotated.Where(each => HasSameSignature(each, method)
                    && !Equals(each.GetCustomAttribute<JobAttribute>(), method.GetCustomAttribute<JobAttribute>())),
                $"Put it on {Describe(method)}, the method that jobs call.");
        }
    }

    /// <summary>Throws if one of the members has the attribute.</summary>
    /// <exception cref="InvalidOperationException">
    /// A member has the attribute. The message names the member and the fix.
    /// </exception>
    public static void Reject<T>(IEnumerable<MemberInfo> members, string fix)
        where T : Attribute
    {
        if (members.FirstOrDefault(static each => each.IsDefined(typeof(T), inherit: false)) is { } member)
        {
            throw new InvalidOperationException(
                $"[{typeof(T).Name[..^nameof(Attribute).Length]}] on {Describe(member)} has no effect. {fix}");
        }
    }

    private static void RejectSchedule(Type[] classes, string fix)
    {
        Reject<CronAttribute>(classes, fix);
        Reject<FixedDelayAttribute>(classes, fix);
    }

    private static IEnumerable<Type> WithBaseClasses(Type type)
    {
        for (var each = type; each is not null; each = each.BaseType)
        {
            yield return each;
        }
    }

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimmed)]
    private static MethodInfo[] MethodsOf(Type type) => type.GetMethods(
        BindingFlags.DeclaredOnly | BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic);

    private static bool HasSameSignature(MethodInfo one, MethodInfo other) => NameOf(one) == NameOf(other)
        && one.GetParameters().Select(static each => each.ParameterType)
            .SequenceEqual(other.GetParameters().Select(static each => each.ParameterType));

    // Strips the interface prefix from the name of an explicit implementation.
    private static string NameOf(MemberInfo method) => method.Name.Split('.')[^1];

    private static string Describe(MemberInfo member) =>
        member is Type type ? $"{type}" : $"{member.DeclaringType}.{NameOf(member)}";
}
