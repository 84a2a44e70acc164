/*
 * Stand-in for a faulty PKCS#11 module. It forwards every call to WRAPPED_MODULE, and injects the faults listed in FAULT.
 * Each C_Login adds a line to the file LOGIN_LOG.
 */
#include <dlfcn.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CK_PTR *
#define CK_DECLARE_FUNCTION(type, name) type name
#define CK_DECLARE_FUNCTION_POINTER(type, name) type(*name)
#define CK_CALLBACK_FUNCTION(type, name) type(*name)
#define NULL_PTR 0
#include "pkcs11.h"

static CK_FUNCTION_LIST_PTR real;
static CK_FUNCTION_LIST own;

static int fault(const char *name) { return getenv("FAULT") && strstr(getenv("FAULT"), name); }

static void hang(void) { for (;;) pause(); }

static CK_RV initialize(CK_VOID_PTR arguments) {
  if (fault("init-crash")) raise(SIGKILL);
  if (fault("init-hang")) hang();
  if (fault("init-log")) {
    fputs("cannot open /opt/vendor/run/client.log: Read-only file system\n", stderr);
    return CKR_GENERAL_ERROR;
  }
  return real->C_Initialize(arguments);
}

static CK_RV token_info(CK_SLOT_ID slot, CK_TOKEN_INFO_PTR info) {
  CK_RV result = real->C_GetTokenInfo(slot, info);
  if (fault("final-try")) info->flags |= CKF_USER_PIN_FINAL_TRY;
  if (fault("locked")) info->flags |= CKF_USER_PIN_LOCKED;
  if (fault("no-flags")) info->flags &= ~CKF_USER_PIN_COUNT_LOW;
  return result;
}

static CK_RV login(CK_SESSION_HANDLE session, CK_USER_TYPE user, CK_UTF8CHAR_PTR pin, CK_ULONG length) {
  FILE *log = fopen(getenv("LOGIN_LOG"), "a");
  fputs("login\n", log);
  fclose(log);
  if (fault("login-crash")) {
    fprintf(stderr, "C_Login(%.*s)\n", (int)length, pin);
    raise(SIGKILL);
  }
  return fault("login-error") ? CKR_DEVICE_ERROR : real->C_Login(session, user, pin, length);
}

static CK_RV mechanisms(CK_SLOT_ID slot, CK_MECHANISM_TYPE_PTR list, CK_ULONG_PTR count) {
  CK_RV result = real->C_GetMechanismList(slot, list, count);
  for (CK_ULONG i = 0; list && i < *count; i++)
    if (fault("no-ecdsa") && list[i] == CKM_ECDSA) list[i] = CKM_SHA256;
  return result;
}

static CK_RV generate(CK_SESSION_HANDLE session, CK_MECHANISM_PTR mechanism, CK_ATTRIBUTE_PTR public, CK_ULONG public_count,
                      CK_ATTRIBUTE_PTR private, CK_ULONG private_count, CK_OBJECT_HANDLE_PTR public_key, CK_OBJECT_HANDLE_PTR private_key) {
  if (fault("no-curve")) return CKR_CURVE_NOT_SUPPORTED;
  if (fault("no-rsa") && mechanism->mechanism == CKM_RSA_PKCS_KEY_PAIR_GEN) return CKR_MECHANISM_INVALID;
  if (fault("no-session-keys")) return CKR_ATTRIBUTE_VALUE_INVALID;
  for (CK_ULONG i = 0; i < public_count + private_count; i++) {
    CK_ATTRIBUTE_PTR given = i < public_count ? &public[i] : &private[i - public_count];
    if ((fault("stores-keys") && given->type == CKA_TOKEN) || (fault("extractable") && given->type == CKA_EXTRACTABLE))
      *(CK_BBOOL *)given->pValue = CK_TRUE;
  }
  return real->C_GenerateKeyPair(session, mechanism, public, public_count, private, private_count, public_key, private_key);
}

static CK_RV sign_init(CK_SESSION_HANDLE session, CK_MECHANISM_PTR mechanism, CK_OBJECT_HANDLE key) {
  if (fault("sign-crash")) raise(SIGKILL);
  if (fault("sign-slow")) usleep(200000);
  return fault("sign-error") ? CKR_FUNCTION_FAILED : real->C_SignInit(session, mechanism, key);
}

CK_RV C_GetFunctionList(CK_FUNCTION_LIST_PTR_PTR list) {
  CK_C_GetFunctionList get = (CK_C_GetFunctionList)dlsym(dlopen(getenv("WRAPPED_MODULE"), RTLD_NOW), "C_GetFunctionList");
  get(&real);
  own = *real;
  own.C_Initialize = initialize;
  own.C_GetTokenInfo = token_info;
  own.C_Login = login;
  own.C_GetMechanismList = mechanisms;
  own.C_GenerateKeyPair = generate;
  own.C_SignInit = sign_init;
  *list = &own;
  return CKR_OK;
}
