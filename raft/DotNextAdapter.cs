using System.Net;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.ExceptionServices;
using DotNext.Net;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Sched.Raft;

/// <summary>
/// Works around two restrictions of the Raft library. First, its log interface has an internal setter, so the compiler
/// does not let outside classes implement it. This type therefore emits a subclass of <see cref="DurableLog"/> at
/// runtime that declares the interface. Second, the library does not expose which peer it is reading the log for, so
/// this type finds the peer by reflection.
/// </summary>
internal static class DotNextAdapter
{
    private const BindingFlags NonPublicInstance = BindingFlags.NonPublic | BindingFlags.Instance;

    private static readonly Type[] ParameterTypes =
        [typeof(string), typeof(ILogStateMachine), typeof(CurrentCheckpoints), typeof(RaftOptions)];

    private static readonly Type LogSubclass = EmitSubclass();

    /// <summary>Opens the log of a data directory.</summary>
    public static DurableLog Open(
        string dataDirectory, ILogStateMachine machine, CurrentCheckpoints checkpoints, RaftOptions node)
    {
        try
        {
            return (DurableLog)Activator.CreateInstance(LogSubclass, dataDirectory, machine, checkpoints, node)!;
        }
        catch (TargetInvocationException e) when (e.InnerException is not null)
        {
            ExceptionDispatchInfo.Throw(e.InnerException);
            throw;
        }
    }

    /// <summary>Returns the address of the peer for which the library reads entries.</summary>
    public static EndPoint AddressOf(object reader)
    {
        var peer = reader as IPeer ?? reader.GetType().GetField("member", NonPublicInstance)?.GetValue(reader) as IPeer;
        return peer?.EndPoint ?? throw new MissingFieldException(reader.GetType().FullName, "member");
    }

    private static Type EmitSubclass()
    {
        var name = new AssemblyName("Sched.Raft.Glue");
        var assembly = AssemblyBuilder.DefineDynamicAssembly(name, AssemblyBuilderAccess.Run);
        var module = assembly.DefineDynamicModule(name.Name!);
        AllowInternals(assembly, module);
        var type = module.DefineType(
            "Sched.Raft.GluedLog", TypeAttributes.Public | TypeAttributes.Sealed, typeof(DurableLog),
            [typeof(IPersistentState)]);
        var constructor = type.DefineConstructor(MethodAttributes.Public, CallingConventions.Standard, ParameterTypes);
        var code = constructor.GetILGenerator();
        for (var i = 0; i <= ParameterTypes.Length; i++)
        {
            code.Emit(OpCodes.Ldarg, (short)i);
        }

        code.Emit(OpCodes.Call, typeof(DurableLog).GetConstructor(NonPublicInstance, ParameterTypes)!);
        code.Emit(OpCodes.Ret);
        return type.CreateType();
    }

    // Defines IgnoresAccessChecksToAttribute, which the runtime recognizes by name, to allow access to internal
    // members.
    private static void AllowInternals(AssemblyBuilder assembly, ModuleBuilder module)
    {
        var attribute = module.DefineType(
            "System.Runtime.CompilerServices.IgnoresAccessChecksToAttribute", TypeAttributes.Public, typeof(Attribute));
        var constructor = attribute.DefineConstructor(
            MethodAttributes.Public, CallingConventions.Standard, [typeof(string)]);
        var code = constructor.GetILGenerator();
        code.Emit(OpCodes.Ldarg_0);
        code.Emit(OpCodes.Call, typeof(Attribute).GetConstructor(NonPublicInstance, [])!);
        code.Emit(OpCodes.Ret);
        var attributeConstructor = attribute.CreateType().GetConstructor([typeof(string)])!;
        foreach (var target in (Type[])[typeof(DurableLog), typeof(IPersistentState)])
        {
            assembly.SetCustomAttribute(
                new CustomAttributeBuilder(attributeConstructor, [target.Assembly.GetName().Name!]));
        }
    }
}
