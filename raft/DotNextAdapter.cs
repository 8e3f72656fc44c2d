using System.Net;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.ExceptionServices;
using DotNext.Net;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Sched.Raft;

/// <summary>
/// All access to the non-public members of the Raft library. A node does not start if a timeout field is missing.
/// <list type="bullet">
/// <item>The log interface has an internal setter, so the compiler does not let outside classes implement it. This type
/// emits a subclass of <see cref="DurableLog"/> at runtime that declares the interface.</item>
/// <item>The library does not expose which peer it is reading the log for.</item>
/// <item>The library sets its timeouts only once, in private fields.</item>
/// </list>
/// </summary>
internal static class DotNextAdapter
{
    private const BindingFlags NonPublicInstance = BindingFlags.NonPublic | BindingFlags.Instance;
    private const string PeerFieldName = "member";

    private static readonly FieldInfo TimeoutRangeField =
        FindField<ElectionTimeout>(typeof(RaftCluster<RaftClusterMember>), "electionTimeoutProvider");

    private static readonly FieldInfo CurrentTimeoutField =
        FindField<int>(typeof(RaftCluster<RaftClusterMember>), "electionTimeout");

    private static readonly FieldInfo HeartbeatThresholdField =
        FindField<double>(typeof(RaftCluster<RaftClusterMember>), "heartbeatThreshold");

    private static readonly FieldInfo RequestTimeoutField =
        FindField<TimeSpan>(typeof(RaftClusterMember), "requestTimeout");

    private static readonly Type[] LogConstructorParameterTypes =
        [typeof(string), typeof(ILogStateMachine), typeof(CurrentCheckpoints), typeof(RaftOptions)];

    private static readonly Type EmittedLogType = EmitLogSubclass();

    /// <summary>Opens the log of a data directory.</summary>
    public static DurableLog OpenLog(
        string dataDirectory, ILogStateMachine machine, CurrentCheckpoints checkpoints, RaftOptions options)
    {
        try
        {
            return (DurableLog)Activator.CreateInstance(EmittedLogType, dataDirectory, machine, checkpoints, options)!;
        }
        catch (TargetInvocationException e) when (e.InnerException is not null)
        {
            ExceptionDispatchInfo.Throw(e.InnerException);
            throw;
        }
    }

    /// <summary>Returns the address of the peer for which the library reads entries.</summary>
    public static EndPoint GetPeerAddress(object reader)
    {
        var peer = reader as IPeer ?? FindPeerField(reader.GetType())?.GetValue(reader) as IPeer;
        return peer?.EndPoint ?? throw new MissingFieldException(reader.GetType().FullName, PeerFieldName);
    }

    /// <summary>Returns the field in which a log reader of the library holds its peer; null if there is none.</summary>
    public static FieldInfo? FindPeerField(Type reader) => reader.GetField(PeerFieldName, NonPublicInstance);

    public static ElectionTimeout GetElectionTimeoutRange(RaftCluster cluster) =>
        (ElectionTimeout)TimeoutRangeField.GetValue(cluster)!;

    public static void SetElectionTimeoutRange(RaftCluster cluster, int lowerMs, int upperMs) =>
        TimeoutRangeField.SetValue(cluster, new ElectionTimeout { LowerValue = lowerMs, UpperValue = upperMs });

    public static void SetElectionTimeout(RaftCluster cluster, int milliseconds) =>
        CurrentTimeoutField.SetValue(cluster, milliseconds);

    public static void SetHeartbeatThreshold(RaftCluster cluster, double threshold) =>
        HeartbeatThresholdField.SetValue(cluster, threshold);

    public static void SetRequestTimeout(RaftClusterMember member, TimeSpan timeout) =>
        RequestTimeoutField.SetValue(member, timeout);

    private static FieldInfo FindField<T>(Type type, string name)
    {
        var field = type.GetField(name, NonPublicInstance);
        return field?.FieldType == typeof(T) ? field : throw new MissingFieldException(type.FullName, name);
    }

    private static Type EmitLogSubclass()
    {
        var name = new AssemblyName("Sched.Raft.Glue");
        var assembly = AssemblyBuilder.DefineDynamicAssembly(name, AssemblyBuilderAccess.Run);
        var module = assembly.DefineDynamicModule(name.Name!);
        EmitIgnoreAccessChecks(assembly, module);
        var type = module.DefineType(
            "Sched.Raft.GluedLog", TypeAttributes.Public | TypeAttributes.Sealed, typeof(DurableLog),
            [typeof(IPersistentState)]);
        var constructor =
            type.DefineConstructor(MethodAttributes.Public, CallingConventions.Standard, LogConstructorParameterTypes);
        var il = constructor.GetILGenerator();
        for (var i = 0; i <= LogConstructorParameterTypes.Length; i++)
        {
            il.Emit(OpCodes.Ldarg, (short)i);
        }

        il.Emit(OpCodes.Call, typeof(DurableLog).GetConstructor(NonPublicInstance, LogConstructorParameterTypes)!);
        il.Emit(OpCodes.Ret);
        return type.CreateType();
    }

    // Defines IgnoresAccessChecksToAttribute, which the runtime recognizes by name, to allow access to internal
    // members.
    private static void EmitIgnoreAccessChecks(AssemblyBuilder assembly, ModuleBuilder module)
    {
        var attribute = module.DefineType(
            "System.Runtime.CompilerServices.IgnoresAccessChecksToAttribute", TypeAttributes.Public, typeof(Attribute));
        var constructor = attribute.DefineConstructor(
            MethodAttributes.Public, CallingConventions.Standard, [typeof(string)]);
        var il = constructor.GetILGenerator();
        il.Emit(OpCodes.Ldarg_0);
        il.Emit(OpCodes.Call, typeof(Attribute).GetConstructor(NonPublicInstance, [])!);
        il.Emit(OpCodes.Ret);
        var attributeConstructor = attribute.CreateType().GetConstructor([typeof(string)])!;
        foreach (var target in (Type[])[typeof(DurableLog), typeof(IPersistentState)])
        {
            assembly.SetCustomAttribute(
                new CustomAttributeBuilder(attributeConstructor, [target.Assembly.GetName().Name!]));
        }
    }
}
