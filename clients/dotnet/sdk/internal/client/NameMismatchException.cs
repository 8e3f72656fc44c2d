using System.Security.Authentication;

namespace Sched.Sdk.Internal;

/// <summary>A node's certificate is not for the host in the endpoint.</summary>
internal sealed class NameMismatchException(string message) : AuthenticationException(message);
