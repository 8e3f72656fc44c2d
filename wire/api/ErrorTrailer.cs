using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Google.Rpc;
using Grpc.Core;
using Sched.V1;
using Status = Google.Rpc.Status;

namespace Sched.Wire.Api;

/// <summary>
/// The error details in a failed RPC's trailer: a <c>google.rpc.Status</c> with an <c>ErrorInfo</c>, and a
/// <c>BadRequest</c> if fields are invalid. <see cref="ItemError"/> carries the same details for one item of a
/// multi-item request.
/// </summary>
public static class ErrorTrailer
{
    /// <summary>The name of the trailer.</summary>
    public const string Name = "grpc-status-details-bin";

    /// <summary>Encodes an error for the trailer.</summary>
    public static byte[] Write(ItemError error)
    {
        ArgumentNullException.ThrowIfNull(error);
        var info = new ErrorInfo { Domain = "sched", Reason = error.Reason, Metadata = { error.Metadata } };
        var status = new Status { Code = error.Code, Message = error.Message, Details = { Any.Pack(info) } };
        if (error.Fields.Count > 0)
        {
            status.Details.Add(Any.Pack(new BadRequest
            {
                FieldViolations =
                {
                    error.Fields.Select(static field =>
                        new BadRequest.Types.FieldViolation { Field = field.Path, Description = field.Description }),
                },
            }));
        }

        return status.ToByteArray();
    }

    /// <summary>Returns the exception of a call that has failed with this error.</summary>
    public static RpcException ToException(ItemError error)
    {
        ArgumentNullException.ThrowIfNull(error);
        return new RpcException(
            new Grpc.Core.Status((StatusCode)error.Code, error.Message), new Metadata { { Name, Write(error) } });
    }

    /// <summary>Reads the trailer of a failed call. Returns null if the error did not come from a Sched node.</summary>
    public static ItemError? Read(RpcException error)
    {
        ArgumentNullException.ThrowIfNull(error);
        if (error.Trailers.GetValueBytes(Name) is not { } bytes)
        {
            return null;
        }

        var answer = new ItemError { Code = (int)error.StatusCode, Message = error.Status.Detail };
        try
        {
            foreach (var detail in Status.Parser.ParseFrom(bytes).Details)
            {
                if (detail.TryUnpack<ErrorInfo>(out var info))
                {
                    answer.Reason = info.Reason;
                    answer.Metadata.Add(info.Metadata);
                }
                else if (detail.TryUnpack<BadRequest>(out var request))
                {
                    answer.Fields.Add(request.FieldViolations.Select(static field =>
                        new FieldViolation { Path = field.Field, Description = field.Description }));
                }
            }
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }

        return answer.Reason.Length > 0 ? answer : null;
    }

    /// <summary>Formats field violations, one per line.</summary>
    public static string TextOf(IEnumerable<FieldViolation> fields) =>
        string.Join('\n', fields.Select(static field =>
            field.Path.Length == 0 ? field.Description : $"{field.Path}: {field.Description}"));
}
