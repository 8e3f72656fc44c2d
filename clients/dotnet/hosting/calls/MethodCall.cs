using System.Diagnostics.CodeAnalysis;
using System.Linq.Expressions;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// A method that jobs may call. Its name is the job type, and the payload holds the named arguments, such as
/// <c>{"to":"anna@example.org"}</c> for jobs of type <c>IMailer.SendAsync</c>.
/// </summary>
internal sealed class MethodCall(
    [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] Type service, MethodInfo method)
{
    private const string AsyncVoid = "it is 'async void', so its job would succeed before it finishes; return a Task";

    private readonly CallParameter[] _parameters =
        [.. method.GetParameters().Select(static each => new CallParameter(each))];

    private Type? _checkedClass;

    public MethodInfo Method => method;

    public JobKind Kind { get; } = JobKind.Of(method, $"{NameOf(service)}.{method.Name}");

    /// <summary>Why jobs cannot call the method; null if they can.</summary>
    public string? BlockingReason =>
        method.IsGenericMethod ? "it is generic"
        : _parameters.FirstOrDefault(static each => each.BlockingReason is not null) is { } bad ? bad.BlockingReason
        : Returns(typeof(ValueTask<>)) ? "it returns a ValueTask with a result; return a Task"
        : Returns(typeof(IAsyncEnumerable<>)) || Returns(typeof(IEnumerable<>))
            ? "it returns a sequence, which may be evaluated lazily; return a Task or a list"
        : IsAsyncVoid(method) ? AsyncVoid
        : null;

    /// <summary>Returns the handler registration for this method.</summary>
    /// <param name="blockingReason">
    /// Why the method cannot be called, or null. If set, the method's jobs stay queued and show this reason.
    /// </param>
    public JobEntry ToEntry(string? blockingReason) => new()
    {
        Kind = Kind,
        Handler = service,
        RunAsync = blockingReason is null
            ? RunAsync
            : (_, _, _, _) => throw new UnreadableMessageException(
                new NotSupportedException($"A job cannot call {Kind.Type}, because {blockingReason}.")),
    };

    public bool Is(MethodInfo other) =>
        method.GetBaseDefinition().HasSameMetadataDefinitionAs(other.GetBaseDefinition());

    /// <summary>
    /// Serializes the arguments and checks that they round-trip, so that an unrunnable job is never enqueued.
    /// </summary>
    /// <exception cref="NotSupportedException">An argument does not survive a JSON round trip.</exception>
    public byte[] Write(IEnumerable<Expression> arguments, JsonSerializerOptions json)
    {
        var payload = new JsonObject();
        foreach (var (parameter, argument) in _parameters.Zip(arguments))
        {
            if (!parameter.IsInPayload)
            {
                continue;
            }

            var value = ValueOf(argument);
            try
            {
                payload[parameter.Name] = parameter.Write(value, json);
            }
            catch (Exception error) when (CheckedJson.IsSerializerError(error))
            {
                throw new NotSupportedException(
                    $"A job cannot call {Kind.Type}, because JSON cannot represent its argument '{parameter.Name}': "
                    + error.Message,
                    error);
            }
        }

        return Encoding.UTF8.GetBytes(payload.ToJsonString(json));
    }

    private async Task RunAsync(
        IServiceProvider services, JsonSerializerOptions json, JobContext job, CancellationToken cancellationToken)
    {
        services.GetRequiredService<CallCulture>().Restore(job);
        object?[] arguments;
        try
        {
            arguments = Read(json, job, cancellationToken);
        }
        catch (JsonException error)
        {
            throw new UnreadableMessageException(error);
        }

        var target = ActivatorUtilities.GetServiceOrCreateInstance(services, service);
        if (method.ReturnType == typeof(void) && IsAsyncVoid(ImplementationIn(target)))
        {
            throw new JobFailedException($"A job cannot call {Kind.Type}, because {AsyncVoid}.");
        }

        // Check the implementation's attributes here rather than at startup, because a service created by a factory has
        // no known class until it is resolved.
        if (_checkedClass != target.GetType())
        {
            CheckAttributes(target.GetType());
        }

        var result = method.Invoke(target, BindingFlags.DoNotWrapExceptions, null, arguments, null);
        await (result switch
        {
            Task task => task,
            ValueTask task => task.AsTask(),
            _ => Task.CompletedTask,
        });
    }

    private void CheckAttributes(Type implementation)
    {
        try
        {
            UnreadAttributes.CheckService(implementation, [method]);
            _checkedClass = implementation;
        }
        catch (InvalidOperationException error)
        {
            // The implementation has a misplaced attribute whose options were ignored when the job was enqueued. Fail
            // the job rather than run it without those options.
            throw new JobFailedException(error.Message, error);
        }
    }

    private object?[] Read(JsonSerializerOptions json, JobContext job, CancellationToken cancellationToken)
    {
        using var payload = PayloadSerializer.Parse(job);
        ThrowIfRenamed(payload.RootElement);
        return [.. _parameters.Select(parameter => parameter.Read(payload.RootElement, json, job, cancellationToken))];
    }

    // Throws if a parameter seems to have been renamed since the job was enqueued, that is, if the payload has an
    // unknown argument and also lacks an expected one.
    private void ThrowIfRenamed(JsonElement payload)
    {
        string[] sent = payload.ValueKind == JsonValueKind.Object
            ? [.. payload.EnumerateObject().Select(static argument => argument.Name)]
            : throw new JsonException("The payload is not a JSON object of arguments.");
        var known = _parameters.Where(static each => each.IsInPayload).Select(static each => each.Name).ToArray();
        if (sent.Except(known).FirstOrDefault() is { } unknown && known.Except(sent).FirstOrDefault() is { } missing)
        {
            throw new JsonException(
                $"It has '{unknown}', which is not a parameter of {Kind.Type}, and is missing '{missing}'. Keep the "
                + "parameter "
                + $"'{unknown}' until these jobs have finished.");
        }
    }

    private bool Returns(Type generic) =>
        method.ReturnType.IsGenericType && method.ReturnType.GetGenericTypeDefinition() == generic;

    // Resolves the implementing method by creating a delegate. The declaration in an interface or base class does not
    // show whether the implementation is 'async'.
    private MethodInfo ImplementationIn(object target) => RuntimeFeature.IsDynamicCodeSupported
        ? method.CreateDelegate(
            Expression.GetDelegateType(
                [.. method.GetParameters().Select(static each => each.ParameterType), typeof(void)]),
            target).Method
        : method;

    // The name includes type arguments, because IRepository<Order> and IRepository<Customer> are different services.
    private static string NameOf(Type type) =>
        type.IsArray ? $"{NameOf(type.GetElementType()!)}[]"
        : type.IsGenericType
            ? $"{type.Name.Split('`')[0]}<{string.Join(',', type.GenericTypeArguments.Select(NameOf))}>"
        : type.Name;

    private static bool IsAsyncVoid(MethodInfo method) =>
        method.ReturnType == typeof(void) && method.IsDefined(typeof(AsyncStateMachineAttribute));

    private static object? ValueOf(Expression argument) => argument is ConstantExpression constant
        ? constant.Value
        : Expression.Lambda<Func<object?>>(Expression.Convert(argument, typeof(object)))
            .Compile(preferInterpretation: true)();
}
